#pragma once

#include <optional>
#include <string>

#include "muster/grid/rollout/grid_view.hpp"

/// Checks the steps of a rollout against the rule that protects a service's last instance (disruption.hpp).
namespace muster::rollout {

/// A service outage that the rollout would cause, and that therefore blocks it.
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

/// The outage, if any, that blocks this server's step now, in the record's direction. Outages that `--allow-down`
/// accepts do not count, and no outage blocks a rollback after a failure.
[[nodiscard]] std::optional<obstacle> find_step_obstacle(const std::string& server, const record& progress,
                                                         const scope& changes, const grid_view& grid);
/// The outage, if any, that blocks committing the update now. Outages that `--allow-down` accepts do not count.
[[nodiscard]] std::optional<obstacle> find_final_obstacle(const record& progress, const scope& changes,
                                                          const grid_view& grid);
/// Finds an outage that will block the rest of the rollout even in the best case, in which every step succeeds and
/// every starting server becomes healthy.
[[nodiscard]] std::optional<obstacle> predict_obstacle(const record& progress, const scope& changes,
                                                       const grid_view& grid);

}  // namespace muster::rollout
