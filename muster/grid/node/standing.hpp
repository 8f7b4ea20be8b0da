#pragma once

#include <cstdint>

#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid_node {

/// How a replica's history relates to the one that the node knows.
enum class standing : std::uint8_t {
  current,   ///< it has all of it, or an operator or arbiter has given it a term since, or one of the two is unknown
  behind,    ///< it lacks changes, and may yet get them
  diverged,  ///< a restored or copied database has begun a term without some of the changes
};

[[nodiscard]] standing standing_of(const node_protocol::replica_status& replica,
                                   const node_protocol::known_history& known);

/// The number of the last term that no copy has begun by itself.
[[nodiscard]] std::uint64_t chosen_term_of(const node_protocol::replica_status& replica);

}  // namespace muster::grid_node
