#include "muster/grid/registry/replica/admit_change.hpp"

#include <algorithm>
#include <set>
#include <string>

#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/deployment/server_features.hpp"

namespace muster::registry {
namespace {

bool deploys(const catalog::change& change) {
  return std::holds_alternative<catalog::add_application>(change) ||
         std::holds_alternative<catalog::sync_application>(change) ||
         std::holds_alternative<catalog::update_application>(change) ||
         std::holds_alternative<catalog::set_rollout>(change);
}

/// The application's descriptor after the change. Null if the change deploys nothing, or will be refused.
std::shared_ptr<const IceGrid::ApplicationDescriptor> descriptor_after(const catalog::change& change,
                                                                       const catalog::state& current) {
  if (const auto* added = std::get_if<catalog::add_application>(&change)) return added->descriptor;
  if (const auto* synced = std::get_if<catalog::sync_application>(&change)) return synced->descriptor;
  if (const auto* rolled = std::get_if<catalog::set_rollout>(&change)) return rolled->rollout->target;
  const auto* updated = std::get_if<catalog::update_application>(&change);
  if (updated == nullptr) return nullptr;
  const auto merged = catalog::as_sync_application(current, *updated, catalog::change_origin::proposal);
  return merged ? merged->descriptor : nullptr;
}

bool has_new_value(const descriptor::server_entry& entry) {
  const descriptor::property_index properties{entry.server->propertySet.properties};
  return properties["Muster.Service.Port"] == "auto" || properties["Muster.Check"].starts_with("grpc");
}

/// Whether the change deploys a server that a replica before 0.3 considers invalid. That is dangerous: while no master
/// is reachable, a node would follow such a replica and stop the server. The check expands the descriptor, which may be
/// slow.
bool deploys_what_0_2_refuses(const catalog::change& change, const catalog::state& current) {
  const auto deployed = descriptor_after(change, current);
  return deployed && std::ranges::any_of(descriptor::expand_application(*deployed).servers, has_new_value);
}

/// Returns the nodes on which the change deploys a server that uses `feature`. This expands the descriptor, too.
std::set<std::string> nodes_that_need(const deployment::server_feature& feature, const catalog::change& change,
                                      const catalog::state& current) {
  const auto deployed = descriptor_after(change, current);
  if (!deployed) return {};
  std::set<std::string> out;
  for (const auto& entry : descriptor::expand_application(*deployed).servers) {
    if (feature.is_used_by(entry)) out.insert(entry.node);
  }
  return out;
}

/// Fails if the change uses a feature for which a node or a replica is too old. An old node would start the server
/// without the feature, and an old replica would send the server to such a node.
result<void> check_feature(const deployment::server_feature& feature, const catalog::change& change,
                           const published_state& state, const replica_directory& replicas) {
  std::set<std::string> old_nodes;
  for (const auto& node : state.nodes.seen_nodes) {
    if (node.protocol_version < feature.protocol_version) old_nodes.emplace(node.id());
  }
  auto replicas_are_new = replicas.check_all_run(feature.release, state);
  if (replicas_are_new && old_nodes.empty()) return {};
  for (const auto& node : nodes_that_need(feature, change, state.view.state)) {
    if (!replicas_are_new) return replicas_are_new;
    if (!old_nodes.contains(node)) continue;
    return fail(errc::incompatible,
                "node '{}' is too old for a server's {}, which this change uses; upgrade Muster on that node", node,
                feature.name);
  }
  return {};
}

void begin_history(catalog::change& change) {
  if (auto* sync = std::get_if<catalog::sync_application>(&change)) sync->begins_history = true;
  if (auto* update = std::get_if<catalog::update_application>(&change)) update->begins_history = true;
}

}  // namespace

result<void> admit_change(catalog::change& change, const published_state& state, const replica_directory& replicas,
                          bool accepts_deployments) {
  if (!accepts_deployments && deploys(change)) {
    return fail(errc::permission_denied,
                "this grid does not accept deployments (Muster.Registry.Deployments=0); with `muster agent`, use --tls "
                "instead of --insecure");
  }
  if (state.is_migrating && (deploys(change) || std::holds_alternative<catalog::remove_application>(change))) {
    return fail(errc::conflict,
                "applications cannot change during the migration from IceGrid, because IceGrid's nodes would delete "
                "the servers that IceGrid's registry does not know; finish the migration first");
  }
  const auto all_run = [&](catalog::release needed) { return replicas.check_all_run(needed, state); };
  if (deploys(change) && !all_run(catalog::release_with::strategies)) catalog::omit_strategy(change);
  if (auto understood = all_run(catalog::version_needed_for(change)); !understood || !deploys(change)) {
    return understood;
  }
  auto all_are_new = all_run(catalog::release_with::extended_descriptors);
  if (!all_are_new && deploys_what_0_2_refuses(change, state.view.state)) return all_are_new;
  for (const auto& feature : deployment::server_features) {
    if (auto usable = check_feature(feature, change, state, replicas); !usable) return usable;
  }
  if (all_run(catalog::release_with::application_versions)) begin_history(change);
  return {};
}

}  // namespace muster::registry
