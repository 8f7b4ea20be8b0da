#pragma once

#include "sim/nodes/simulated_grid.hpp"

namespace muster::sim::nodes {

/// Makes random calls as administrators and clients would, until the run stops injecting faults.
void start_workload(simulated_grid& sim);

}  // namespace muster::sim::nodes
