#include "muster/grid/catalog/descriptor/copies.hpp"

#include <algorithm>

#include <IceGrid/Descriptor.h>

namespace muster::descriptor {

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

}  // namespace muster::descriptor
