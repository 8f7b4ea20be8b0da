#pragma once

#include "sim/nodes/grid.hpp"

namespace muster::sim::nodes {

/// Causes the scenario's faults at random, until the fault phase ends. Each fault ends by itself.
void keep_troubling(grid& all);

}  // namespace muster::sim::nodes
