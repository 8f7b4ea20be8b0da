#include "muster/grid_node/property_changes.hpp"

#include <cstdlib>

namespace muster::grid_node {
namespace {

properties_by_facet by_facet(const descriptor::server_plan& plan) {
  properties_by_facet all;
  const auto& of_server = all["Properties"];
  const auto facet_of = [&](const std::string& service) -> std::string {
    if (service.empty()) return "Properties";
    const auto shared = of_server.find("IceBox.UseSharedCommunicator." + service);
    const bool is_shared = shared != of_server.end() && std::strtol(shared->second.c_str(), nullptr, 10) > 0;
    return is_shared ? "IceBox.SharedCommunicator.Properties" : "IceBox.Service." + service + ".Properties";
  };
  for (const auto& communicator : plan.communicators) {
    auto& values = all[facet_of(communicator.service)];
    for (const auto& [name, value] : communicator.properties) values[name] = value;
  }
  return all;
}

}  // namespace

properties_by_facet property_changes(const descriptor::server_plan& before, const descriptor::server_plan& after) {
  auto old_values = by_facet(before);
  auto changes = by_facet(after);
  for (auto& [facet, values] : changes) {
    auto& old = old_values[facet];
    for (const auto& [name, value] : old) values.try_emplace(name);
    std::erase_if(values, [&](const auto& entry) { return old[entry.first] == entry.second; });
  }
  std::erase_if(changes, [](const auto& entry) { return entry.second.empty(); });
  return changes;
}

}  // namespace muster::grid_node
