#include "muster/grid/catalog/descriptor/service_properties.hpp"

#include <IceGrid/Descriptor.h>
#include <algorithm>
#include <charconv>
#include <vector>

#include "muster/base/trim.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

constexpr std::string_view service_prefix = "Muster.Service.";

/// Splits a comma-separated list of tags. Commas inside parentheses do not split, because Traefik's routing rules
/// contain them.
std::vector<std::string> split_tags(std::string_view text) {
  std::vector<std::string> tags(1);
  int depth = 0;
  for (const char c : text) {
    depth += static_cast<int>(c == '(') - static_cast<int>(c == ')');
    if (c == ',' && depth <= 0) {
      tags.emplace_back();
    } else if (c != ' ' || !tags.back().empty()) {
      tags.back() += c;
    }
  }
  for (auto& tag : tags) tag.resize(trim_back(tag, " ").size());
  std::erase(tags, "");
  return tags;
}

}  // namespace

bool has_service_properties(const IceGrid::ServerDescriptor& server) {
  return std::ranges::any_of(server.propertySet.properties,
                             [](const auto& entry) { return entry.name.starts_with(service_prefix); });
}

result<service_instance> read_service_properties(const IceGrid::ServerDescriptor& server) {
  service_instance out;
  std::string_view port;
  for (const auto& [name, value] : server.propertySet.properties) {
    if (!name.starts_with(service_prefix)) continue;
    const auto key = name.substr(service_prefix.size());
    if (key == "Name") {
      out.name = value;
    } else if (key == "Port") {
      port = value;
    } else if (key == "Address") {
      out.address = value;
    } else if (key == "Tags") {
      out.tags = split_tags(value);
    } else if (key.starts_with("Meta.")) {
      out.meta[key.substr(key.find('.') + 1)] = value;
    } else if (key != "OnDemand" && key != "Ports") {
      return fail(
          errc::invalid_argument,
          "{}: no such property; Muster.Service.* supports Name, Port, Ports, Address, Tags, Meta.KEY and OnDemand",
          name.substr(0, 100));
    }
  }
  const bool has_port =
      port == "auto" || (std::from_chars(port.begin(), port.end(), out.port).ptr == port.end() && out.port != 0);
  if (out.name.empty() ? !port.empty() : !has_port) {
    return fail(errc::invalid_argument,
                "Muster.Service.Name and Muster.Service.Port must be set together, and the port must be from 1 to "
                "65535, or auto");
  }
  auto sample = out;
  if (sample.name.empty()) sample.name = "adapter";
  // Skip the validation of an address with a variable such as `${node.hostname}`, whose value is not known yet.
  if (sample.address.contains("${")) sample.address.clear();
  const auto valid = check_limits(sample);
  if (!valid) return fail(valid.error().code, "Muster.Service.*: {}", valid.error().message);
  return out;
}

}  // namespace muster::grid::catalog::descriptor
