#pragma once

#include "sim/nodes/grid.hpp"

namespace muster::sim::nodes {

/// Makes random calls of administrators and clients, until the fault phase ends.
void keep_calling(grid& all);

}  // namespace muster::sim::nodes
