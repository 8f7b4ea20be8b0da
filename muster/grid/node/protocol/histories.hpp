#pragma once

#include <vector>

#include "muster/grid/lineage/position.hpp"
#include "muster/grid/node/protocol/messages.hpp"

/// Converts between the history of a replica and the form in which nodes know it.
namespace muster::node_protocol {

[[nodiscard]] std::vector<term_start> terms_of(const replication::history& history);

/// It has no database if the terms are missing, as those of a release before 0.4.0 are, or if they are out of order.
[[nodiscard]] replication::history to_history(const uuid& database, const known_history& known);

}  // namespace muster::node_protocol
