#pragma once

#include "muster/grid/lineage/position.hpp"

namespace muster::grid::replication {

// Nearly every file of this directory speaks of positions in the log.
using lineage::history;
using lineage::serial;
using lineage::term;

}  // namespace muster::grid::replication
