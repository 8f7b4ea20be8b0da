#pragma once

#include <vector>

#include "muster/grid/lineage/position.hpp"
#include "muster/grid/node/protocol/messages.hpp"

/// Converts between the history of a replica and the form in which nodes know it.
namespace muster::grid::node::protocol {

[[nodiscard]] std::vector<term_start> terms_of(const lineage::history& history);

/// Converts a node's record of terms to a replica's `history`. The result is empty if the terms are out of order, or
/// missing, as they are from releases before 0.4.0.
[[nodiscard]] lineage::history to_history(const uuid& database, const known_history& known);

}  // namespace muster::grid::node::protocol
