#pragma once

#include "sim/nodes/simulated_grid.hpp"

namespace muster::sim::nodes {

/// Causes the scenario's faults at random, until the fault phase ends. Each fault lasts for a limited time.
void start_faults(simulated_grid& sim);

}  // namespace muster::sim::nodes
