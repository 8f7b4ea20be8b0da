#pragma once

#include <string_view>

#include "sim/whole_grid/ledger.hpp"

/// The list "What needs a decision" in docs/reference/grid-guarantees.md, judged by the disks and the ledger. In any
/// other state the grid must come back to one master with no operator.
namespace muster::sim::whole_grid {

/// The server that has begun the latest term, unless it has lost its role or its disk. Otherwise null.
[[nodiscard]] const machine* find_latest_master(const site& grid);

/// Why some machine cannot follow `master` without an operator. It is a literal, or empty if all can.
[[nodiscard]] std::string_view find_conflict(const site& grid, const ledger& history, const machine& master);

}  // namespace muster::sim::whole_grid
