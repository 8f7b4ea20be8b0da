#include "muster/grid/node/server/property_changes.hpp"

#include <cstdlib>

namespace muster::grid::node {
namespace {

properties_by_facet group_by_facet(const catalog::descriptor::server_plan& plan) {
  properties_by_facet facets;
  // The server's own properties. The loop below fills them in before it handles any IceBox service.
  const auto& server_properties = facets["Properties"];
  const auto facet_of = [&](const std::string& service) -> std::string {
    if (service.empty()) return "Properties";
    const auto found = server_properties.find("IceBox.UseSharedCommunicator." + service);
    const bool is_shared = found != server_properties.end() && std::strtol(found->second.c_str(), nullptr, 10) > 0;
    return is_shared ? "IceBox.SharedCommunicator.Properties" : "IceBox.Service." + service + ".Properties";
  };
  for (const auto& communicator : plan.communicators) {
    auto& values = facets[facet_of(communicator.service)];
    for (const auto& [name, value] : communicator.properties) values[name] = value;
  }
  return facets;
}

}  // namespace

properties_by_facet property_changes(const catalog::descriptor::server_plan& before,
                                     const catalog::descriptor::server_plan& after) {
  auto old_facets = group_by_facet(before);
  auto changes = group_by_facet(after);
  for (auto& [facet, values] : changes) {
    auto& old_values = old_facets[facet];
    for (const auto& [name, value] : old_values) values.try_emplace(name);
    std::erase_if(values, [&](const auto& entry) { return old_values[entry.first] == entry.second; });
  }
  std::erase_if(changes, [](const auto& entry) { return entry.second.empty(); });
  return changes;
}

std::uint64_t hash_of_properties(const catalog::descriptor::server_plan& plan) {
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  const auto add = [&](const std::string& text) {
    for (const char c : text + '\0') hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  };
  for (const auto& communicator : plan.communicators) {
    add(communicator.service);
    for (const auto& [name, value] : communicator.properties) {
      add(name);
      add(value);
    }
  }
  return hash;
}

}  // namespace muster::grid::node
