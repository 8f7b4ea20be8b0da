#include "muster/grid/registry/deploy/restart_check.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

namespace muster::grid::registry {
namespace {

bool is_known_to_be_stopped(const deployment::grid_state& grid, const catalog::descriptor::server_entry& server) {
  if (grid.nodes.find(server.node) == nullptr) return false;
  const auto* report = grid.servers.find(server.id);
  return report == nullptr || report->status.state == node::protocol::server_state::inactive;
}

/// Whether two of these servers are running, and belong to the same replica group or deployed service.
bool has_running_peers(const published_state& state, const catalog::descriptor::contents& application,
                       const std::vector<std::string>& ids) {
  std::set<std::string_view> running;
  for (const auto& id : ids) {
    if (runs_or_fails(state, id)) running.insert(id);
  }
  std::map<std::string_view, std::string_view> first_members;
  const auto has_peer = [&](std::string_view group, std::string_view server) {
    return !group.empty() && running.contains(server) && first_members.emplace(group, server).first->second != server;
  };
  return std::ranges::any_of(application.adapters,
                             [&](const auto& one) { return has_peer(one.replica_group, one.server); }) ||
         std::ranges::any_of(application.servers,
                             [&](const auto& one) { return has_peer(service_name_of(one), one.id); });
}

}  // namespace

std::vector<std::string> servers_to_restart(const published_state& state,
                                            const catalog::descriptor::difference& servers) {
  auto ids = servers.restarted;
  ids.append_range(servers.changed);
  std::ranges::copy_if(servers.untouched, std::back_inserter(ids),
                       [&](const auto& id) { return is_outdated(state, id); });
  return ids;
}

update_policy with_staggered_restarts(const published_state& state, const IceGrid::ApplicationDescriptor& target,
                                      update_policy policy) {
  if (policy.restarts != restarts::staggered || policy.rolling_delay || !policy.spares_rollout) return policy;
  const auto* stored = state.view.state.find_application(target.name);
  if (stored == nullptr || stored->rollout) return policy;
  const auto after = catalog::descriptor::expand_application(target);
  const auto ids = servers_to_restart(state, catalog::descriptor::difference_of(*stored->owned, after));
  if (!has_running_peers(state, *stored->owned, ids)) return policy;
  if (!policy.strategy) policy.strategy = catalog::strategy_of(*stored);  // such a sync does not change the strategy
  policy.rolling_delay = policy.strategy->delay;
  if (policy.stable_time == duration{}) policy.stable_time = policy.strategy->stable_time;
  // Like any other sync, this one does not wait for a node that is down. But the same option would also skip a node
  // whose disk fails, and whose servers would then keep running as they are.
  policy.allows_down_nodes |=
      std::ranges::any_of(after.nodes, [&](const auto& node) { return is_down(state, node); }) &&
      std::ranges::none_of(after.nodes, [&](const auto& node) { return has_failing_disk(state, node); });
  return policy;
}

result<void> check_no_restart(const published_state& state, std::string_view application,
                              const catalog::change& change) {
  const auto& before = state.view.state;
  auto after = before;
  std::vector<catalog::row> rows;
  if (auto applied = catalog::apply(after, change, state.serial.value() + 1, rows); !applied) return applied;

  // Compare only the entries that are in effect (`owned`). They exclude any server, adapter or replica group whose name
  // was already in use.
  const auto& old_contents = *before.find_application(application)->owned;
  const auto difference = catalog::descriptor::difference_of(old_contents, *after.find_application(application)->owned);
  std::vector<std::string> servers_to_stop;
  for (const auto& server : old_contents.servers) {
    if (std::ranges::binary_search(difference.restarted, server.id)) {
      servers_to_stop.push_back(fmt::format("`{}'", server.id));
    } else if (std::ranges::binary_search(difference.removed, server.id) &&
               !is_known_to_be_stopped(state.nodes, server)) {
      servers_to_stop.push_back(
          fmt::format("`{}' (removed, and not known to be inactive on node `{}')", server.id, server.node));
    }
  }
  if (servers_to_stop.empty()) return {};
  std::ranges::sort(servers_to_stop);
  return fail(errc::conflict,
              "application `{}' cannot be changed without a restart: the server{} {} would need to be stopped",
              application, servers_to_stop.size() == 1 ? "" : "s", join_truncated(servers_to_stop, ", "));
}

}  // namespace muster::grid::registry
