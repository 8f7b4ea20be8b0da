#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <IceGrid/Descriptor.h>

namespace muster::descriptor {

/// Names a part of one descriptor object. It stays valid when that is moved, but does not apply to a copy.
struct application_part {
  enum class kind : std::uint8_t { application, replica_group, node, server, server_instance };

  kind type{kind::application};
  const IceGrid::NodeDescriptor* node{nullptr};  ///< of the last three kinds
  std::size_t index{0};                          ///< in its sequence

  friend auto operator<=>(const application_part&, const application_part&) = default;
};

/// For each of `contents::problems`, the part whose expansion shows it. Expands the application again.
[[nodiscard]] std::vector<application_part> parts_with_problems(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::descriptor
