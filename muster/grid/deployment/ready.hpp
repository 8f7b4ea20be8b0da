#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/deployment/outcomes.hpp"
#include "muster/grid/node/protocol/session_event.hpp"

namespace muster::grid::deployment {

/// Identifies a call to the `node_tracker` that is answered later. The caller chooses the number.
using ticket = strong<struct deployment_ticket_tag, std::uint64_t>;

struct outgoing {
  node::protocol::link_id link;
  node::protocol::to_node content;
};

struct finished_activation {
  bool has_succeeded{false};
  duration elapsed{};
};

/// Facts that the replica has learned about a node, when its session opened or from a later message.
struct node_update {
  std::string node;
  trust::peer origin;
  std::optional<bool> runs_programs{};
  trust::revocations revoked{};  ///< the revocations that the node has stored and this replica lacks
};

/// The effects of the `node_tracker`. The code that calls `poll_ready` must perform them in the order of these
/// fields, so that the new `grid_state` (this replica's knowledge of nodes and servers) is published before any answer.
struct ready {
  std::optional<deployment::grid_state> grid_state;
  std::vector<outgoing> messages;
  std::vector<node::protocol::link_id> links_to_close;
  std::vector<event> events;
  std::vector<std::pair<ticket, request_outcome>> answers;   ///< the answers to `handle_request` and `handle_locate`
  std::vector<std::pair<ticket, rollout_outcome>> rollouts;  ///< the answers to `handle_await_applied`
  std::vector<node::protocol::session_event> for_agents;
  std::vector<node_update> node_updates;

  // The fields below are only for metrics.
  std::vector<finished_activation> activations;
  std::size_t sessions_ended{0};
  std::size_t nodes_refused{0};
};

}  // namespace muster::grid::deployment
