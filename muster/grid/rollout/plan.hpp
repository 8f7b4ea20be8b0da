#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/grid/rollout/grid_view.hpp"

/// The decisions of a rollout that depend only on its record and on the state of the grid.
namespace muster::grid::rollout {

/// Derives the rollout's direction from its record. The stored format has no field for it: a rollout is rolling back if
/// its `failure` is set.
[[nodiscard]] direction stored_direction(const record& progress);

/// Plans a new rollout, with one step for each server. Healthy servers come last, so that broken ones are replaced
/// first. Fails with `conflict` if a server's node is down and may not be skipped.
[[nodiscard]] result<record> plan(record options, const std::vector<std::string>& servers, const grid_view& grid);

/// Whether the rollout goes on without the nodes that are down.
[[nodiscard]] bool skips_down_nodes(const record& progress);
/// Skips a step. In an update, the skipped server gets the target descriptor when the rollout is complete.
void leave_out(record& progress, std::size_t index);
[[nodiscard]] bool may_leave_out(const record& progress, std::size_t index, const grid_view& grid);
/// Skips the unfinished steps whose nodes are down. If `is_allowed` is false, fails with `conflict` at the first such
/// step instead.
[[nodiscard]] result<void> leave_out_down_nodes(record& progress, bool is_allowed, const grid_view& grid);

[[nodiscard]] std::vector<std::string> nodes_of(const record& progress, const grid_view& grid);
/// Whether an interrupted rollout can continue now: no node is about to reconnect, no server but that of the current
/// step is still starting, and the remaining steps need no node that is down. Only the first condition applies if an
/// operator has asked for an undo.
[[nodiscard]] bool is_safe_to_resume(const record& progress, const scope& changes, const grid_view& grid);
/// Returns the first step whose node is down, but only if continuing without that node would stop the last instance of
/// a service, or if the nodes of all steps are down. Returns nullopt with `--allow-down`, and if the rollout has no
/// more servers to stop.
[[nodiscard]] std::optional<std::size_t> find_lost_spare(const record& progress, const scope& changes,
                                                         const grid_view& grid);

}  // namespace muster::grid::rollout
