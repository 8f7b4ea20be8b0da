#pragma once

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/registry/state/published_state.hpp"

namespace muster::grid::registry {

/// Decides whether the master may propose a change, and marks a change of an application for its history of versions.
/// Fails with:
/// - `permission_denied` for a deployment, unless `accepts_deployments`;
/// - `conflict` for a change of an application during a migration from IceGrid.
[[nodiscard]] result<void> admit_change(catalog::change& change, const published_state& state,
                                        bool accepts_deployments);

}  // namespace muster::grid::registry
