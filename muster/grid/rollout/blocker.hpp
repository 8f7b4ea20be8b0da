#pragma once

#include <optional>
#include <string>

#include "muster/grid/rollout/grid_view.hpp"

/// Checks the steps of a rollout against the rule that protects a service's last instance (disruption.hpp).
namespace muster::grid::rollout {

/// A service outage that the rollout would cause, and that therefore blocks it.
struct blocker {
  outage cause{};
  /// Set if the service would move to a node that cannot run it. `--allow-down` does not override that.
  std::string unfit_node{};
};

/// Names the outage, and the remedy. `consent` is the option or command that accepts an outage.
[[nodiscard]] std::string to_string(const blocker& found, std::string_view consent = "--allow-down");

/// Whether the rollout is rolling back after a failure. Such a rollback may stop the last instance, because it may be
/// the only way to fix the service.
[[nodiscard]] bool rolls_back_failure(const record& progress);

/// The servers that stop when an update is committed, and that no step has replaced.
[[nodiscard]] disruption final_disruption(const record& progress, const scope& changes, const grid_view& grid);

/// The outage, if any, that blocks this server's step now, in the record's direction. Outages that `--allow-down`
/// accepts do not count, and no outage blocks a rollback after a failure.
[[nodiscard]] std::optional<blocker> find_step_blocker(const std::string& server, const record& progress,
                                                       const scope& changes, const grid_view& grid);
/// The outage, if any, that blocks committing the update now. Outages that `--allow-down` accepts do not count.
[[nodiscard]] std::optional<blocker> find_final_blocker(const record& progress, const scope& changes,
                                                        const grid_view& grid);
/// Finds an outage that will block the rest of the rollout even in the best case, in which every step succeeds and
/// every starting server becomes healthy.
[[nodiscard]] std::optional<blocker> predict_blocker(const record& progress, const scope& changes,
                                                     const grid_view& grid);

}  // namespace muster::grid::rollout
