#pragma once

#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::replication {

// The two cases in which a replica without an arbiter copies another's database without an operator.

/// This replica has lost its disk and has created an empty grid, and now a replica of its former grid calls it, because
/// that remembers its name or lists its address. It then returns to that grid as a slave.
[[nodiscard]] bool is_call_of_former_grid(const shared_state& own, const describe& received);

/// This master has set its corrupt database aside, and `other` is a slave with all its changes.
[[nodiscard]] bool can_restore_from(const shared_state& own, const self_description& other);

}  // namespace muster::replication
