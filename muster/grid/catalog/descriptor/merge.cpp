#include "muster/grid/catalog/descriptor/merge.hpp"

#include <string>
#include <string_view>

namespace muster::grid::catalog::descriptor {

namespace {

/// Updates a dictionary: first removes entries, then replaces and adds others.
template <typename Dictionary>
void update_dictionary(Dictionary& dictionary, const Dictionary& updates, const std::vector<std::string>& removed) {
  for (const auto& name : removed) dictionary.erase(name);
  for (const auto& [name, value] : updates) dictionary.insert_or_assign(name, value);
}

void merge_node(IceGrid::NodeDescriptor& node, const IceGrid::NodeUpdateDescriptor& update) {
  if (update.description) node.description = update.description->value;
  if (update.loadFactor) node.loadFactor = update.loadFactor->value;
  update_dictionary(node.variables, update.variables, update.removeVariables);
  update_dictionary(node.propertySets, update.propertySets, update.removePropertySets);
}

/// Checks an update that adds a new node to the application. Fails if the update removes anything from that node,
/// because the node's name is then probably misspelt.
result<void> check_update_of_new_node(std::string_view application, const IceGrid::NodeUpdateDescriptor& update) {
  const char* entry_kind = !update.removeServers.empty()        ? "servers"
                           : !update.removeVariables.empty()    ? "variables"
                           : !update.removePropertySets.empty() ? "property sets"
                                                                : nullptr;
  if (entry_kind == nullptr) return {};
  return fail(errc::invalid_argument,
              "application `{}': can't remove {} from node `{}': the application has no such node", application,
              entry_kind, update.name);
}

}  // namespace

result<IceGrid::ApplicationDescriptor> merge_update(const IceGrid::ApplicationDescriptor& before,
                                                    const IceGrid::ApplicationUpdateDescriptor& update,
                                                    const server_merge& merge_servers) {
  auto after = before;
  if (update.description) after.description = update.description->value;
  if (update.distrib) after.distrib = update.distrib->value;
  update_dictionary(after.variables, update.variables, update.removeVariables);
  update_dictionary(after.propertySets, update.propertySets, update.removePropertySets);
  update_dictionary(after.serverTemplates, update.serverTemplates, update.removeServerTemplates);
  update_dictionary(after.serviceTemplates, update.serviceTemplates, update.removeServiceTemplates);

  for (const auto& name : update.removeNodes) after.nodes.erase(name);
  for (const auto& node : update.nodes) {
    const auto existing = before.nodes.find(node.name);
    if (existing == before.nodes.end()) {
      if (auto checked = check_update_of_new_node(before.name, node); !checked) return fail(checked.error());
    } else {
      after.nodes.insert(*existing);  // a node that is both removed and updated remains
    }
    auto& merged = after.nodes[node.name];
    merge_node(merged, node);
    merge_servers(after, merged, node);
  }
  return after;
}

}  // namespace muster::grid::catalog::descriptor
