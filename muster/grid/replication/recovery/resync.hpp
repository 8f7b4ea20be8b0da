#pragma once

#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::replication {

// A resync is an automatic copy of another replica's database, in a grid without an arbiter. These functions detect the
// two cases that need one.

/// Whether `received` comes from this replica's former grid, after this replica has lost its disk and created an empty
/// grid. That grid is recognized because the message lists this replica's name. If so, this replica returns to that
/// grid as a slave.
[[nodiscard]] bool is_call_of_former_grid(const shared_state& own, const describe& received);

/// Whether this master has set its corrupt database aside, and `other` is a slave with all its changes.
[[nodiscard]] bool can_restore_from(const shared_state& own, const self_description& other);

}  // namespace muster::replication
