#pragma once

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/registry/replica/replica_directory.hpp"

namespace muster::registry {

/// Decides whether the master may propose a change, and adapts the change to the releases that the replicas run. Fails
/// with:
/// - `permission_denied` for a deployment, unless `accepts_deployments`;
/// - `conflict` for a change of an application during a migration from IceGrid;
/// - `incompatible` if a known replica, or a node that would run one of the change's servers, is too old for it.
[[nodiscard]] result<void> admit_change(catalog::change& change, const published_state& state,
                                        const replica_directory& replicas, bool accepts_deployments);

}  // namespace muster::registry
