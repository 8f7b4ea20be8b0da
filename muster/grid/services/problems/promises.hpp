#pragma once

#include <string>
#include <vector>

#include "muster/grid/services/problems/findings.hpp"

namespace muster::grid::services::problems {

/// The key of `replica_view::settings` whose value is the kind of the arbiter, or empty.
inline constexpr const char* arbiter_setting = "Muster.Registry.Arbiter";

/// Judges the promises that depend on the grid's present state
/// (docs/reference/grid-guarantees.md#what-the-status-says), and returns the ways in which `replica` breaks them.
/// `replicas` includes it. Each message has the cause, the promise and the remedy. A fact that a peer has not reported
/// is unknown, and breaks no promise.
[[nodiscard]] findings judge_promises(const replica_view& replica, const std::vector<replica_view>& replicas,
                                      const deployment::grid_state& grid, own_address observer = own_address::present);

}  // namespace muster::grid::services::problems
