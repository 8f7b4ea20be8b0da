#pragma once

#include "sim/nodes/grid.hpp"

namespace muster::sim::nodes {

/// Checks the promises that hold once a grid is quiet, and names the first that does not:
/// - Each node has exactly the servers that the administrator wants there, with their present files.
/// - Each process belongs to an active server, and has its present program and properties.
/// - Each enabled `always` server runs, and a server is enabled exactly if its directory says so.
/// - Each replica's picture equals the nodes' own state.
/// - No call or request is unanswered.
[[nodiscard]] result<void> check_quiet(const grid& all);

}  // namespace muster::sim::nodes
