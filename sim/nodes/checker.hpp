#pragma once

#include "sim/nodes/simulated_grid.hpp"

namespace muster::sim::nodes {

/// Checks what must hold once the faults and the workload have ended. The error names the first violation.
/// - Each node has exactly the servers that the administrator wants there, with up-to-date files.
/// - Each process belongs to an active server, and runs with that server's current program and properties.
/// - Each enabled server whose activation mode is `always` runs.
/// - Each server's enabled flag equals the one stored in its directory.
/// - What each replica knows about the servers (`grid::deployment::grid_state`) equals their state on the nodes.
/// - No call to a replica and no request to a node still waits for an answer.
[[nodiscard]] result<void> check_converged(const simulated_grid& sim);

}  // namespace muster::sim::nodes
