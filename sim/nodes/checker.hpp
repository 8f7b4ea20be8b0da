#pragma once

#include "sim/nodes/grid.hpp"

namespace muster::sim::nodes {

/// Checks the properties that must hold once faults and calls have ended. The error names the first violation.
/// - Each node has exactly the servers that the administrator wants there, with their present files.
/// - Each process belongs to an active server, and has its present program and properties.
/// - Each enabled `always` server runs, and a server is enabled exactly if its directory says so.
/// - Each replica's picture equals the nodes' own state.
/// - No call or request is unanswered.
[[nodiscard]] result<void> check_quiet(const grid& all);

}  // namespace muster::sim::nodes
