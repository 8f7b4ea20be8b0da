#pragma once

#include <string>
#include <vector>

#include "muster/grid/deployment/shared_state.hpp"

namespace muster::grid::deployment {

/// How a server differs between two states of the catalog, as one node sees it. Both pointers point into those states.
struct server_change {
  const catalog::descriptor::server_entry* before{nullptr};  ///< null: the server is new on this node
  const catalog::descriptor::server_entry* after{nullptr};   ///< null: the server has left this node
};

/// The changed servers, by node. A server that has moved appears under both nodes.
[[nodiscard]] by_name<std::vector<server_change>> changes_between(const catalog::state& before,
                                                                  const catalog::state& after);

/// Returns `before` without the rollouts that have ended in `after`. This is the baseline for finding the servers that
/// a rolling update has removed.
[[nodiscard]] catalog::state without_ended_rollouts(const catalog::state& before, const catalog::state& after);

/// Adds the servers of this application that `changes` lacks, each with `before` equal to `after`.
void add_unchanged(by_name<std::vector<server_change>>& changes, const catalog::state& state,
                   const std::string& application);

/// Finds the data that a node should delete for `old_entry`, a server from an earlier state of the catalog. If `state`
/// lacks the server, returns one removal for the whole server. Otherwise returns one for each IceBox service that the
/// server has lost. Returns nothing if the server has moved to another node. Also returns nothing if the application
/// has `problems` (invalid parts, or names already taken): `state` may then lack servers that the descriptor still has.
/// Nor does it return anything during a rollout, which may still be undone.
[[nodiscard]] std::vector<node::protocol::removal> removals_of(const catalog::descriptor::server_entry& old_entry,
                                                               const catalog::state& state);

/// Whether `state` has the server or service that `removal` names, on any node.
[[nodiscard]] bool is_deployed(const node::protocol::removal& removal, const catalog::state& state);

}  // namespace muster::grid::deployment
