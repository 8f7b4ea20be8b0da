#pragma once

#include <vector>

#include "muster/grid/lineage/position.hpp"
#include "muster/grid/node/protocol/messages.hpp"

/// Converts between the history of a replica and the form in which nodes know it.
namespace muster::node_protocol {

[[nodiscard]] std::vector<term_start> terms_of(const replication::history& history);

/// Returns an empty history if the terms are out of order or missing. Releases before 0.4.0 send no terms.
[[nodiscard]] replication::history to_history(const uuid& database, const known_history& known);

}  // namespace muster::node_protocol
