#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "muster/grid/deployment/grid_state_builder.hpp"
#include "muster/grid/deployment/node_sessions.hpp"

namespace muster::grid::deployment {

/// The party that waits for the outcome of a request: a caller of `node_tracker`, identified by its ticket, or the
/// activation of an adapter, identified by the adapter's id.
using requester = std::variant<ticket, std::string>;

/// Sends requests to nodes, and finishes each exactly once within its time limit. A request is sent only when its node
/// is *responsive*: the node has reported the state of its servers, and answers pings. Otherwise the node might carry
/// out the request long after the caller has received a failure.
class node_requests {
 public:
  using finished = std::vector<std::pair<requester, request_outcome>>;

  node_requests(shared_state& shared, node_sessions& sessions, const grid_state_builder& grid)
      : shared_{shared}, sessions_{sessions}, grid_{grid} {}

  void start(requester owner, const std::string& node, node::protocol::command command);
  void handle_reply(const std::string& node, const node::protocol::reply& reply);
  /// Call it when the node's `locator::node_presence` has changed. Sends or fails the node's requests.
  void handle_presence_changed(const std::string& node);
  void tick();
  void fail_all(const request_failure& failure);

  [[nodiscard]] finished take_finished() noexcept { return std::exchange(finished_, {}); }
  [[nodiscard]] bool has_finished() const noexcept { return !finished_.empty(); }
  [[nodiscard]] bool has_timers() const noexcept { return !pending_.empty(); }

 private:
  struct pending_request {
    requester owner;
    node::protocol::request request;
    instant deadline{};
    bool is_sent{false};
  };
  using queue = std::map<std::uint64_t, pending_request>;

  /// Sends the request if the node is responsive. Fails the request if it has expired or cannot succeed. Returns
  /// whether the request is still pending.
  [[nodiscard]] bool advance(const std::string& node, pending_request& entry);
  void advance_all(const std::string& node, queue& requests);
  [[nodiscard]] duration timeout_for(const node::protocol::command& command) const;
  void finish(requester owner, failure_origin origin, error cause);

  shared_state& shared_;
  node_sessions& sessions_;
  const grid_state_builder& grid_;
  by_name<queue> pending_;  ///< by node; `tick` removes empty queues
  finished finished_;
  std::uint64_t last_id_{0};
};

}  // namespace muster::grid::deployment
