#pragma once

#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::grid::replication {

// A resync is an automatic copy of another replica's database, in a grid without an arbiter. These functions detect the
// two cases that need one.

/// Whether `received` comes from this replica's former grid, after this replica has lost its disk and created an empty
/// grid. If so, this replica returns to its former grid as a slave. Such a message lists this replica's name, because
/// the sender remembers that name or is configured with this replica's address. Only a master that has never had a
/// slave returns, because two grids would merge otherwise.
[[nodiscard]] bool is_call_of_former_grid(const shared_state& own, const describe& received);

/// Whether the sender of `received` knows no replica with this one's name. Then it has found this replica by chance, at
/// an address that another replica once had.
[[nodiscard]] bool is_call_for_other_replica(const shared_state& own, const describe& received);

/// Whether this master has set its corrupt database aside, and `other` is a slave with all its changes.
[[nodiscard]] bool can_restore_from(const shared_state& own, const self_description& other);

}  // namespace muster::grid::replication
