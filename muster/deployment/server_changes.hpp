#pragma once

#include <string>
#include <vector>

#include "muster/deployment/shared_state.hpp"

namespace muster::deployment {

/// How a server differs between two states of the catalog, as one node sees it. The entries point into those states.
struct server_change {
  const descriptor::server_entry* before{nullptr};  ///< null: the server is new on this node
  const descriptor::server_entry* after{nullptr};   ///< null: it has left this node
};

/// The changed servers, by node. A server that has moved appears under both nodes.
[[nodiscard]] by_name<std::vector<server_change>> changes_between(const catalog::state& before,
                                                                  const catalog::state& after);

/// Compares `old_entry`, a server from an earlier state of the catalog, with `state`. Returns a removal for the server
/// if `state` lacks it, or else for each of its IceBox services that `state` lacks. A server that has moved to another
/// node does not count as removed. The result is empty if the application has `problems` (invalid parts, or names
/// that are already taken), because `state` may then lack servers that the descriptor still has.
[[nodiscard]] std::vector<node_protocol::removal> removals_of(const descriptor::server_entry& old_entry,
                                                              const catalog::state& state);

/// Whether `state` has the server or service, on any node.
[[nodiscard]] bool is_deployed(const node_protocol::removal& removal, const catalog::state& state);

}  // namespace muster::deployment
