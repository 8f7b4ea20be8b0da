#include "muster/grid/rollout/blocker.hpp"

#include <algorithm>

#include "muster/grid/rollout/plan.hpp"

namespace muster::grid::rollout {
namespace {

bool can_run_servers(const std::string& node, const grid_view& grid) {
  const auto state = grid.node(node);
  return state == node_state::up || state == node_state::awaited;
}

/// The node on which the rollout puts the server. Empty if it removes the server.
const std::string& destination_of(const server_view& server, const record& progress) {
  return stored_direction(progress) == direction::forward ? server.target_node : server.previous_node;
}

disruption::kind kind_of_step(const std::string& id, const record& progress, const grid_view& grid) {
  const auto server = grid.server(id);
  const auto& node = destination_of(server, progress);
  const bool starts_again = node == server.node || (!node.empty() && can_run_servers(node, grid));
  return starts_again ? disruption::kind::restart : disruption::kind::removal;
}

/// A node that is meant to run a server of the application after the rollout, but cannot. Empty if there is none.
std::string find_unfit_node(const record& progress, const scope& changes, const grid_view& grid) {
  auto servers = changes.target;
  if (stored_direction(progress) == direction::back) servers.append_range(changes.removed);
  for (const auto& id : servers) {
    const auto server = grid.server(id);
    const auto& node = destination_of(server, progress);
    if (!can_run_servers(node, grid)) return node;
  }
  return {};
}

/// Returns the outages that stopping the servers in `wanted` would cause, except those that `--allow-down` accepts.
std::vector<blocker> find_blockers(const disruption& wanted, const record& progress, const scope& changes,
                                   const grid_view& grid) {
  if (wanted.servers.empty()) return {};
  const auto unfit_node = wanted.what == disruption::kind::removal ? find_unfit_node(progress, changes, grid) : "";
  if (progress.allows_down_nodes && unfit_node.empty()) return {};
  std::vector<blocker> out;
  // Ignore the servers that the update adds on drained nodes, so that a service's only server may still be restarted.
  const auto is_added_but_disabled = [&](const instance& one) {
    return changes.added.contains(one.server) && grid.server(one.server).is_disabled;
  };
  for (auto& cause : grid.outages(wanted, stored_direction(progress))) {
    if (wanted.what == disruption::kind::restart && std::ranges::all_of(cause.unavailable, is_added_but_disabled)) {
      continue;
    }
    out.push_back({std::move(cause), unfit_node});
  }
  return out;
}

std::optional<blocker> first_of(const std::vector<blocker>& found) {
  return found.empty() ? std::nullopt : std::optional{found.front()};
}

}  // namespace

std::string to_string(const blocker& found, std::string_view consent) {
  if (found.unfit_node.empty()) {
    return fmt::format("{}; bring another instance back, or accept the outage with {}", to_string(found.cause),
                       consent);
  }
  return fmt::format(
      "{}, and node '{}' cannot take over because it is down or drained, or its disk fails; bring that "
      "node back, or choose another one",
      to_string(found.cause), found.unfit_node);
}

bool rolls_back_failure(const record& progress) {
  if (stored_direction(progress) == direction::forward || progress.is_restart()) return false;
  const auto is_cause = [&](const auto& step) { return std::ranges::count(step.failures, progress.failure) != 0; };
  return !progress.is_undo_asked || std::ranges::any_of(progress.steps, is_cause);
}

disruption final_disruption(const record& progress, const scope& changes, const grid_view& grid) {
  disruption out{disruption::kind::removal, {changes.removed.begin(), changes.removed.end()}};
  for (const auto& id : progress.left_out) {
    if (const auto server = grid.server(id); server.node != server.target_node) out.servers.insert(id);
  }
  return out;
}

std::optional<blocker> find_step_blocker(const std::string& server, const record& progress, const scope& changes,
                                         const grid_view& grid) {
  if (rolls_back_failure(progress)) return std::nullopt;
  return first_of(find_blockers({kind_of_step(server, progress, grid), {server}}, progress, changes, grid));
}

std::optional<blocker> find_final_blocker(const record& progress, const scope& changes, const grid_view& grid) {
  return first_of(find_blockers(final_disruption(progress, changes, grid), progress, changes, grid));
}

std::optional<blocker> predict_blocker(const record& progress, const scope& changes, const grid_view& grid) {
  const bool goes_forward = stored_direction(progress) == direction::forward;
  disruption restarts{disruption::kind::restart};
  auto removals = goes_forward ? final_disruption(progress, changes, grid) : disruption{disruption::kind::removal};
  std::set<std::string> started;  // the servers that are available after their steps
  for (std::size_t index = 0; index < progress.steps.size(); ++index) {
    const auto& step = progress.steps[index];
    const auto server = grid.server(step.server);
    const auto& node = destination_of(server, progress);
    const bool can_start = !node.empty() && can_run_servers(node, grid) && !(server.is_disabled && node == server.node);
    if (can_start && server.node.empty()) return std::nullopt;  // a newly added server may keep the service available
    if (can_start && (progress.is_restart() || grid.should_run(step))) started.insert(step.server);
    if (goes_forward != (index >= progress.switched)) continue;
    auto& remaining = kind_of_step(step.server, progress, grid) == disruption::kind::restart ? restarts : removals;
    remaining.servers.insert(step.server);
  }
  const auto will_start = [&](const instance& one) { return started.contains(one.server); };
  for (const auto* wanted : {&removals, &restarts}) {
    for (auto& found : find_blockers(*wanted, progress, changes, grid)) {
      if (!found.cause.is_temporary() && std::ranges::none_of(found.cause.unavailable, will_start)) return found;
    }
  }
  return std::nullopt;
}

}  // namespace muster::grid::rollout
