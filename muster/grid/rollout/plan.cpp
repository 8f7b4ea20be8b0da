#include "muster/grid/rollout/plan.hpp"

#include <algorithm>

#include "muster/grid/rollout/blocker.hpp"

namespace muster::grid::rollout {
namespace {

bool is_away(const record::step& step, const grid_view& grid) {
  return grid.node(grid.server(step.server).target_node) == node_state::down;
}

/// Whether the remaining steps need a node that is down.
bool misses_node(const record& progress, const scope& changes, const grid_view& grid) {
  const auto away = std::ranges::count_if(progress.steps, [&](const auto& step) { return is_away(step, grid); });
  if (away == 0 || progress.allows_down_nodes) return false;
  return away == std::ssize(progress.steps) || predict_blocker(progress, changes, grid);
}

}  // namespace

direction stored_direction(const record& progress) {
  return progress.failure.empty() ? direction::forward : direction::back;
}

result<record> plan(record options, const std::vector<std::string>& servers, const grid_view& grid) {
  for (const auto& id : servers) {
    const auto server = grid.server(id);
    if (server.application.empty()) return fail(errc::not_found, "there is no server '{}'", id);
    if (!options.concerns(server.application)) options.applications.push_back(server.application);
    options.steps.push_back({id, server.runs_or_fails});
    const auto last = options.steps.size() - 1;
    if (options.is_restart() && !is_away(options.steps[last], grid) && may_leave_out(options, last, grid)) {
      leave_out(options, last);
    }
  }
  if (options.applications.empty()) return fail(errc::not_found, "no server matches");
  std::stable_partition(options.steps.begin(), options.steps.end(), [&](const record::step& step) {
    const auto server = grid.server(step.server);
    return !server.serves || server.is_faulty;
  });
  return leave_out_down_nodes(options, skips_down_nodes(options), grid).transform([&] { return std::move(options); });
}

bool skips_down_nodes(const record& progress) {
  // A rollout of kind `undo` always skips nodes that are down. It reverses an update that a new master completed after
  // a failover, so the former master's node is probably down.
  return progress.allows_down_nodes || progress.kind == catalog::rollout_kind::undo;
}

void leave_out(record& progress, std::size_t index) {
  progress.left_out.push_back(progress.steps.at(index).server);
  progress.steps.erase(progress.steps.begin() + static_cast<std::ptrdiff_t>(index));
  if (index < progress.switched) --progress.switched;
}

bool may_leave_out(const record& progress, std::size_t index, const grid_view& grid) {
  const auto server = grid.server(progress.steps.at(index).server);
  if (server.application.empty() || (progress.is_restart() && server.is_disabled)) return true;
  // Do not skip the only remaining step if it adds or moves a server. The commit stops the removed and moved servers,
  // so at least one replacement must have started.
  const bool is_in_place = server.is_reported && server.node == server.target_node;
  if (!progress.is_restart() && progress.steps.size() == 1 && !is_in_place) return false;
  const auto node = grid.node(server.target_node);
  return skips_down_nodes(progress) && (node == node_state::down || node == node_state::disk_failing);
}

result<void> leave_out_down_nodes(record& progress, bool is_allowed, const grid_view& grid) {
  for (std::size_t index = std::max<std::size_t>(progress.switched, 1) - 1; index < progress.steps.size();) {
    const auto& step = progress.steps[index];
    if (!is_away(step, grid)) {
      ++index;
    } else if (is_allowed) {
      leave_out(progress, index);
    } else {
      return fail(
          errc::conflict,
          "this {} cannot roll out one server at a time, because node '{}' of server '{}' is down; bring that node "
          "back, or skip it with --allow-down{}; that option also accepts an outage while the last instance of a "
          "service restarts",
          progress.is_restart() ? "restart" : "update", grid.server(step.server).target_node, step.server,
          progress.is_restart() ? "" : " (the node gets the update when it returns)");
    }
  }
  return {};
}

std::vector<std::string> nodes_of(const record& progress, const grid_view& grid) {
  std::set<std::string> names;
  for (const auto& step : progress.steps) names.insert(grid.server(step.server).target_node);
  names.erase("");
  return {names.begin(), names.end()};
}

bool is_safe_to_resume(const record& progress, const scope& changes, const grid_view& grid) {
  const bool goes_forward = stored_direction(progress) == direction::forward;
  for (std::size_t index = 0; index < progress.steps.size(); ++index) {
    const auto server = grid.server(progress.steps[index].server);
    const bool is_open = index + (goes_forward ? 1 : 0) == progress.switched;
    if (grid.node(server.target_node) == node_state::awaited) return false;
    if (server.is_starting && !is_open && !progress.is_undo_asked) return false;
  }
  return progress.is_undo_asked || !misses_node(progress, changes, grid);
}

std::optional<std::size_t> find_lost_spare(const record& progress, const scope& changes, const grid_view& grid) {
  const bool stops_more = progress.switched != progress.steps.size() || !changes.removed.empty();
  if (!stops_more || !misses_node(progress, changes, grid)) return std::nullopt;
  const auto lost = std::ranges::find_if(progress.steps, [&](const auto& step) { return is_away(step, grid); });
  return static_cast<std::size_t>(lost - progress.steps.begin());
}

}  // namespace muster::grid::rollout
