#pragma once

#include <map>
#include <string>
#include <string_view>

#include <IceGrid/Descriptor.h>

namespace muster::grid::catalog::descriptor {

/// Returns the services of an IceBox, or an empty list for any other server.
[[nodiscard]] inline const IceGrid::ServiceInstanceDescriptorSeq& services_of(const IceGrid::ServerDescriptor& server) {
  static const IceGrid::ServiceInstanceDescriptorSeq none;
  const auto* box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(&server);
  return box != nullptr ? box->services : none;
}

/// Finds properties by name. If two have the same name, the later one wins. The index points into the
/// constructor's argument, which must stay alive and unchanged.
class property_index {
 public:
  explicit property_index(const IceGrid::PropertyDescriptorSeq& properties) {
    for (const auto& entry : properties) values_[entry.name] = entry.value;
  }

  [[nodiscard]] bool contains(std::string_view name) const { return values_.contains(name); }
  /// Empty if the property is not set.
  [[nodiscard]] std::string_view operator[](std::string_view name) const {
    const auto found = values_.find(name);
    return found != values_.end() ? found->second : std::string_view{};
  }

 private:
  std::map<std::string_view, std::string_view> values_;
};

}  // namespace muster::grid::catalog::descriptor
