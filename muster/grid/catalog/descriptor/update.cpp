#include "muster/grid/catalog/descriptor/update.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "muster/grid/catalog/descriptor/expand_server.hpp"
#include "muster/grid/catalog/descriptor/merge.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

/// Merges the servers and replica groups of an update into an application, matching them by id. The application's ids
/// are expanded with the variables from before the update, and the update's ids with the variables from after it.
class entry_merger {
 public:
  explicit entry_merger(const IceGrid::ApplicationDescriptor& before) : old_scope_{before, old_state_} {}

  void merge_servers(const IceGrid::ApplicationDescriptor& after, IceGrid::NodeDescriptor& node,
                     const IceGrid::NodeUpdateDescriptor& update) {
    if (!new_scope_) new_scope_.emplace(after, new_state_);
    const auto& old_nodes = old_scope_.application().nodes;
    const auto existing = old_nodes.find(update.name);
    const descriptor_scope old_node{old_scope_, update.name, existing != old_nodes.end() ? existing->second : node};
    const descriptor_scope new_node{*new_scope_, update.name, node};
    // One set holds the ids of both plain servers and instances, because a plain server may become an instance of a
    // template, or the reverse.
    std::set<std::string> ids_to_remove{update.removeServers.begin(), update.removeServers.end()};
    for (const auto& server : update.servers) ids_to_remove.insert(server_id(new_node, server));
    for (const auto& instance : update.serverInstances) ids_to_remove.insert(server_id(new_node, instance));
    const auto should_remove = [&](const auto& server) {
      const auto old_id = server_id(old_node, server);
      if (ids_to_remove.contains(old_id)) return true;
      const auto new_id = server_id(new_node, server);
      if (!old_id.empty() && !new_id.empty() && old_id != new_id && outcome_) {  // keep the first error
        outcome_ = fail(errc::invalid_argument,
                        "application {}: node {}: the update changes the id of server {} to {}; remove the server and "
                        "add it again",
                        quote_value(after.name), quote_value(update.name), quote_value(old_id), quote_value(new_id));
      }
      return false;
    };
    merge_sequence(node.servers, update.servers, should_remove);
    merge_sequence(node.serverInstances, update.serverInstances, should_remove);
  }

  /// Merges the update's replica groups. Must run after all calls of `merge_servers`. An update may name a group by its
  /// expanded id (`app-1`) or, as Ice's tools do, by its unexpanded id (`${application}-1`).
  void merge_groups(IceGrid::ApplicationDescriptor& after, const IceGrid::ApplicationUpdateDescriptor& update) {
    const auto& scope = new_scope_.emplace(after, new_state_);
    std::set<std::string> ids_to_remove{update.removeReplicaGroups.begin(), update.removeReplicaGroups.end()};
    for (const auto& group : update.replicaGroups) ids_to_remove.insert({group.id, scope.text(group.id, "id")});
    merge_sequence(after.replicaGroups, update.replicaGroups, [&](const auto& group) {
      return ids_to_remove.contains(group.id) || ids_to_remove.contains(old_scope_.text(group.id, "id"));
    });
  }

  /// The result of the merge. Fails only if a server's id would change or the expanded ids exceed
  /// `application_bytes_max`. Other problems are ignored here, because the update may remove their cause. If they
  /// remain, the validation of the merged descriptor reports them.
  [[nodiscard]] result<void> outcome() const {
    if (!old_state_.is_over_budget && !new_state_.is_over_budget) return outcome_;
    return fail(errc::invalid_argument, "application {}: its ids expand to more than {} MiB",
                quote_value(old_scope_.application().name), application_bytes_max >> 20U);
  }

 private:
  expansion_state old_state_;
  expansion_state new_state_;
  descriptor_scope old_scope_;
  std::optional<descriptor_scope> new_scope_;
  result<void> outcome_;
};

}  // namespace

result<IceGrid::ApplicationDescriptor> apply_update(const IceGrid::ApplicationDescriptor& before,
                                                    const IceGrid::ApplicationUpdateDescriptor& update) {
  std::set<std::string_view> nodes;
  for (const auto& node : update.nodes) {
    if (nodes.insert(node.name).second) continue;
    return fail(errc::invalid_argument, "application {}: the update has node {} twice", quote_value(before.name),
                quote_value(node.name));
  }
  entry_merger merger{before};
  auto after = merge_update(before, update, std::bind_front(&entry_merger::merge_servers, &merger));
  if (!after) return after;
  merger.merge_groups(*after, update);
  if (const auto merged = merger.outcome(); !merged) return fail(merged.error());
  return after;
}

result<IceGrid::ApplicationUpdateDescriptor> make_instance_update(const IceGrid::ApplicationDescriptor& application,
                                                                  const std::string& node,
                                                                  const IceGrid::ServerInstanceDescriptor& instance) {
  if (const auto existing = application.nodes.find(node); existing != application.nodes.end()) {
    expansion_state ignored;  // any problems are found again when the updated application is validated
    const descriptor_scope application_scope{application, ignored};
    const descriptor_scope scope{application_scope, node, existing->second};
    const auto id = server_id(scope, instance);
    const auto has_id = [&](const auto& server) { return !id.empty() && server_id(scope, server) == id; };
    if (std::ranges::any_of(existing->second.servers, has_id) ||
        std::ranges::any_of(existing->second.serverInstances, has_id)) {
      return fail(errc::invalid_argument, "application {}: node {}: duplicate server {}", quote_value(application.name),
                  quote_value(node), quote_value(id));
    }
  }
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = application.name;
  auto& node_update = update.nodes.emplace_back();
  node_update.name = node;
  node_update.serverInstances = {instance};
  return update;
}

}  // namespace muster::grid::catalog::descriptor
