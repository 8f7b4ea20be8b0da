#include "muster/grid/catalog/descriptor/copies.hpp"

#include <algorithm>

#include <IceGrid/Descriptor.h>

namespace muster::grid::catalog::descriptor {

bool has_copies(const IceGrid::ApplicationDescriptor& application) {
  const auto is_copy = [](const IceGrid::ServerInstanceDescriptor& instance) {
    return instance.parameterValues.size() == 1 && instance.propertySet.properties.empty() &&
           instance.propertySet.references.empty();
  };
  const auto has_only_copies = [&](const auto& entry) {
    const IceGrid::NodeDescriptor& node = entry.second;
    return node.servers.empty() && node.variables.empty() && node.propertySets.empty() &&
           std::ranges::all_of(node.serverInstances, is_copy);
  };
  const auto names_nodes = [](const auto& variable) { return variable.first == "on" || variable.first == "former"; };
  return application.description == run_description && std::ranges::all_of(application.nodes, has_only_copies) &&
         std::ranges::all_of(application.variables, names_nodes);
}

IceGrid::ApplicationDescriptor with_copies_of(const IceGrid::ApplicationDescriptor& current,
                                              IceGrid::ApplicationDescriptor version) {
  if (has_copies(current) && has_copies(version)) {
    version.nodes = current.nodes;
    version.variables = current.variables;
  }
  return version;
}

std::size_t count_copies(const IceGrid::ApplicationDescriptor& application) {
  std::size_t count = 0;
  for (const auto& [name, node] : application.nodes) count += node.serverInstances.size();
  return count;
}

bool has_dropped_copies(const IceGrid::ApplicationDescriptor& application) {
  return application.variables.contains("former") && count_copies(application) != 0;
}

bool needs_free_port(const IceGrid::ApplicationDescriptor& application) {
  return std::ranges::any_of(application.serverTemplates, [](const auto& entry) {
    const auto& server = entry.second.descriptor;
    return server && std::ranges::any_of(server->propertySet.properties, [](const auto& one) {
             return one.name == "Muster.Service.Port" && one.value != "auto";
           });
  });
}

bool has_second_ids(const IceGrid::ApplicationDescriptor& application) {
  const auto is_second = [](const IceGrid::ServerInstanceDescriptor& copy) {
    return std::ranges::any_of(copy.parameterValues, [](const auto& label) { return label.second.ends_with('b'); });
  };
  return std::ranges::any_of(
      application.nodes, [&](const auto& node) { return std::ranges::any_of(node.second.serverInstances, is_second); });
}

void set_second_ids(IceGrid::ApplicationDescriptor& application, bool are_wanted) {
  if (has_second_ids(application) == are_wanted) return;
  for (auto& [name, node] : application.nodes) {
    for (auto& copy : node.serverInstances) {
      auto& label = copy.parameterValues.begin()->second;
      if (label.ends_with('b')) label.pop_back();
      if (are_wanted) label += 'b';
    }
  }
}

}  // namespace muster::grid::catalog::descriptor
