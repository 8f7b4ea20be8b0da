#pragma once

#include <optional>
#include <string>

#include "muster/grid/rollout/grid_view.hpp"

/// Applies the rule of disruption.hpp to the steps of a rollout.
namespace muster::rollout {

/// An outage that keeps a rollout from going on.
struct obstacle {
  outage cause{};
  /// Set if the service would move to a node that cannot run it. `--allow-down` does not override that.
  std::string unfit_node{};
};

/// Names the outage, and the remedy. `consent` is the option or command that accepts an outage.
[[nodiscard]] std::string to_string(const obstacle& found, std::string_view consent = "--allow-down");

/// Whether the rollout is rolling back after a failure. Such a rollback may stop the last instance, because it may be
/// the only way to fix the service.
[[nodiscard]] bool rolls_back_failure(const record& progress);

/// The servers that stop when an update is committed, and that no step has replaced.
[[nodiscard]] disruption final_disruption(const record& progress, const scope& changes, const grid_view& grid);

/// The obstacle to taking this server's step now, in the record's direction.
[[nodiscard]] std::optional<obstacle> find_step_obstacle(const std::string& server, const record& progress,
                                                         const scope& changes, const grid_view& grid);
/// The obstacle to committing an update now.
[[nodiscard]] std::optional<obstacle> find_final_obstacle(const record& progress, const scope& changes,
                                                          const grid_view& grid);
/// An obstacle in the rest of the rollout that will remain, even if each step succeeds and each starting server passes.
[[nodiscard]] std::optional<obstacle> predict_obstacle(const record& progress, const scope& changes,
                                                       const grid_view& grid);

}  // namespace muster::rollout
