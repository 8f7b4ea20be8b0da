#include "muster/grid/deployment/observation/application_update.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/catalog/descriptor/expand_server.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"

namespace muster::grid::deployment::observation {
namespace {

using catalog::descriptor::descriptor_scope;

/// Compares two entries by content. The generated `==` compares instances of Slice classes by address, not by content.
/// So entries that contain such instances are compared by their encoded bytes.
template <typename Entry>
bool is_same_entry(const Entry& left, const Entry& right) {
  if constexpr (requires { catalog::descriptor::encode(left); }) {
    return catalog::descriptor::encode(left) == catalog::descriptor::encode(right);
  } else {
    return left == right;
  }
}

/// Adds new and changed entries to `updated`, which may be a dictionary or a sequence. Adds to `removed` each
/// name that is in `before` but not in `after`.
template <typename Dictionary, typename Updated>
void compare_entries(const Dictionary& before, const Dictionary& after, Updated& updated,
                     std::vector<std::string>& removed) {
  for (const auto& entry : before) {
    if (!after.contains(entry.first)) removed.push_back(entry.first);
  }
  for (const auto& entry : after) {
    const auto old_entry = before.find(entry.first);
    if (old_entry != before.end() && is_same_entry(old_entry->second, entry.second)) continue;
    if constexpr (std::is_same_v<Updated, Dictionary>) {
      updated.insert(entry);
    } else {
      updated.push_back(entry.second);
    }
  }
}

template <typename Server>
std::map<std::string, Server> by_server_id(const descriptor_scope& node, const std::vector<Server>& servers) {
  std::map<std::string, Server> by_id;
  for (const auto& server : servers) by_id.emplace(catalog::descriptor::server_id(node, server), server);
  return by_id;
}

std::map<std::string, IceGrid::ReplicaGroupDescriptor> groups_of(const IceGrid::ApplicationDescriptor& application) {
  std::map<std::string, IceGrid::ReplicaGroupDescriptor> by_id;
  for (const auto& group : application.replicaGroups) by_id.emplace(group.id, group);
  return by_id;
}

/// Returns the new text for an update descriptor, or null if the text has not changed.
std::shared_ptr<IceGrid::BoxedString> text_update(const std::string& before, const std::string& after) {
  return before == after ? nullptr : std::make_shared<IceGrid::BoxedString>(after);
}

void compare_node(const std::string& name, const descriptor_scope& old_application,
                  const descriptor_scope& new_application, IceGrid::NodeUpdateDescriptorSeq& updates) {
  const IceGrid::NodeDescriptor empty_node{};
  const auto& old_nodes = old_application.application().nodes;
  const auto& before = old_nodes.contains(name) ? old_nodes.at(name) : empty_node;
  const auto& after = new_application.application().nodes.at(name);
  const descriptor_scope old_node{old_application, name, before};
  const descriptor_scope new_node{new_application, name, after};

  IceGrid::NodeUpdateDescriptor update;
  update.description = text_update(before.description, after.description);
  update.loadFactor = text_update(before.loadFactor, after.loadFactor);
  compare_entries(before.variables, after.variables, update.variables, update.removeVariables);
  compare_entries(before.propertySets, after.propertySets, update.propertySets, update.removePropertySets);
  compare_entries(by_server_id(old_node, before.serverInstances), by_server_id(new_node, after.serverInstances),
                  update.serverInstances, update.removeServers);
  compare_entries(by_server_id(old_node, before.servers), by_server_id(new_node, after.servers), update.servers,
                  update.removeServers);
  if (old_nodes.contains(name) && update == IceGrid::NodeUpdateDescriptor{}) return;
  update.name = name;
  updates.push_back(std::move(update));
}

}  // namespace

IceGrid::ApplicationUpdateDescriptor update_between(const IceGrid::ApplicationDescriptor& before,
                                                    const IceGrid::ApplicationDescriptor& after) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = after.name;
  update.description = text_update(before.description, after.description);
  if (!is_same_entry(before.distrib, after.distrib)) {
    update.distrib = std::make_shared<IceGrid::BoxedDistributionDescriptor>(after.distrib);
  }
  compare_entries(before.variables, after.variables, update.variables, update.removeVariables);
  compare_entries(before.propertySets, after.propertySets, update.propertySets, update.removePropertySets);
  compare_entries(before.serverTemplates, after.serverTemplates, update.serverTemplates, update.removeServerTemplates);
  compare_entries(before.serviceTemplates, after.serviceTemplates, update.serviceTemplates,
                  update.removeServiceTemplates);
  compare_entries(groups_of(before), groups_of(after), update.replicaGroups, update.removeReplicaGroups);

  catalog::descriptor::expansion_state old_expansion;
  catalog::descriptor::expansion_state new_expansion;
  const descriptor_scope old_scope{before, old_expansion};
  const descriptor_scope new_scope{after, new_expansion};
  for (const auto& node : before.nodes) {
    if (!after.nodes.contains(node.first)) update.removeNodes.push_back(node.first);
  }
  for (const auto& node : after.nodes) compare_node(node.first, old_scope, new_scope, update.nodes);
  return update;
}

}  // namespace muster::grid::deployment::observation
