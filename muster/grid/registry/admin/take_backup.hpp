#pragma once

#include <functional>

#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::registry {

/// Takes a snapshot of the replica's data. Without `may_be_stale`, fails unless a barrier confirms that the replica is
/// the master. `done` runs on the replica's strand.
void take_backup(replica_runtime& replica, bool may_be_stale, const std::function<void(result<backup>)>& done);

}  // namespace muster::grid::registry
