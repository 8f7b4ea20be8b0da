#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/deployment/options.hpp"
#include "muster/grid/deployment/outcomes.hpp"
#include "muster/grid/deployment/update_style.hpp"
#include "muster/grid/node/protocol/session_event.hpp"
#include "muster/grid/registry/nodes/node_transport.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/state_waiters.hpp"

// tidy: allow, because these are only forward declarations
namespace muster::grid::deployment {
class node_tracker;
struct node_update;
struct ready;
}  // namespace muster::grid::deployment

namespace muster::grid::registry {

/// Manages the node daemons for this replica: their sessions, the servers assigned to them, and requests to them. Any
/// thread may call it.
///
/// Each callback runs exactly once, within a bounded time, and must not block. It runs on the replica's strand. By
/// then, `published_state::nodes` shows everything that the node reported before it answered the request. If the strand
/// is overloaded or has stopped, the callback runs in the caller's thread.
class node_registry {
 public:
  using request_done = std::function<void(deployment::request_outcome)>;
  using rollout_done = std::function<void(deployment::rollout_outcome)>;
  using grid_state_observer = std::function<void(const deployment::grid_state&)>;

  using session_observer = std::function<void(const node::protocol::session_event&)>;
  using node_update_observer = std::function<void(const deployment::node_update&)>;

  /// The callbacks run on the strand. `publish` gets each new state of the nodes and their servers, `for_agents` gets
  /// the events of agents' sessions, and `on_node_update` gets the nodes' reports about themselves.
  node_registry(executor& strand, event_log& log, daemon::metrics::registry_metrics& metrics,
                deployment::options options, grid_state_observer publish, session_observer for_agents,
                node_update_observer on_node_update);
  node_registry(const node_registry&) = delete;
  node_registry& operator=(const node_registry&) = delete;
  ~node_registry();

  /// Call it once, before the first message. The transport must live until the strand has stopped.
  void attach(node_transport& transport) noexcept { transport_ = &transport; }
  /// Handles a message from a node. `origin` is used only if `message` is a `hello`.
  void handle_message(node::protocol::link_id link, trust::peer origin, node::protocol::to_replica message);
  /// Reports that the link to a node has closed. An unknown link is ignored.
  void handle_closed(node::protocol::link_id link);

  /// Sends a command to a node. The command fails immediately if the node has no session and is not expected to connect
  /// soon (`grid_state::is_awaited`). The exceptions are `register_adapter` (with a proxy) and `register_process`: they
  /// wait for the node to reconnect, because their failure would make the server exit. Any command fails within a few
  /// seconds if the node does not answer pings. A responsive node may take as long as the server's timeouts to start or
  /// stop a server.
  void send(std::string node, node::protocol::command command, request_done done);
  /// Like `send`, but fails without sending if the strand gets to the command too late (see `check_command_age`).
  void send_promptly(std::string node, node::protocol::command command, request_done done);

  /// Records that a client's session has allocated or released a server. The server's node gets the server's updated
  /// configuration (`server_plan`) before any later command.
  void set_owner(std::string server, catalog::descriptor::server_owner owner);

  /// Sets the servers that an import has disabled. Their nodes disable these servers when they install them.
  void set_disabled_by_import(std::vector<std::string> servers);
  /// Sets how nodes apply the changes that are proposed from now until the next call. During that time, only the
  /// application `style.application` may be changed.
  void set_update_style(deployment::update_style style);
  /// Waits until the nodes affected by a change have carried it out. `serial` is the change's number, from
  /// `replica_runtime::propose`.
  void await_applied(lineage::serial serial, rollout_done done);

  /// Activates adapters from `candidates`, and calls `done` when enough of them are active, none is left to try, or one
  /// starts too slowly while another is active. `id` is the adapter or replica group that a client wants to locate. The
  /// call fails only if this replica is stopping or has too many requests (`failure_origin::replica`).
  void await_active(std::string id, locator::activation_candidates candidates, request_done done);

  // `registry::replica_runtime` calls the following functions on the strand.
  //
  // Returns the list of callers that wait until the nodes' reports meet some condition.
  [[nodiscard]] state_waiters& waiters() noexcept { return waiters_; }
  /// Passes the replica's state to the `node_tracker`, which implements the protocol with the nodes. Then sends the
  /// messages and runs the callbacks that have become due since the previous `turn`.
  void turn(const std::shared_ptr<const published_state>& state, const lineage::history& history);
  [[nodiscard]] instant next_deadline() const noexcept;
  /// If enabled, the state of the nodes is published after each message from a node, so that observers miss no
  /// intermediate state. Otherwise it is published at most once per `turn`.
  void set_publishes_steps(bool is_enabled) noexcept { publishes_steps_ = is_enabled; }
  /// Sends the revocations to the nodes in the next turn. Call it only if the grid's certificates have roles.
  void set_revocations(const trust::revocations& list);
  /// Sends `data` to an agent. Does nothing if the link has closed.
  void send_to_agent(node::protocol::link_id link, const node::protocol::to_node& data) {
    transport_->send(link, data);
  }
  /// Ends all sessions, refuses new ones, and answers all waiting callers.
  void close();

 private:
  template <typename Start>
  void post_request(request_done done, Start start);
  void perform(deployment::ready effects);
  void update_metrics(const deployment::ready& effects);

  executor& strand_;
  event_log& log_;
  daemon::metrics::registry_metrics& metrics_;
  grid_state_observer publish_;
  session_observer for_agents_;
  node_update_observer on_node_update_;
  node_transport* transport_{nullptr};

  std::unique_ptr<deployment::node_tracker> tracker_;
  std::shared_ptr<const published_state> last_state_;                ///< the state last passed to the tracker
  boost::unordered_flat_map<std::uint64_t, request_done> requests_;  ///< the pending callbacks, by ticket
  boost::unordered_flat_map<std::uint64_t, rollout_done> rollouts_;  ///< the pending callbacks, by ticket
  state_waiters waiters_;
  std::uint64_t last_ticket_{0};  ///< a ticket is the id of a request; the tracker's answer carries it
  bool publishes_steps_{false};
  /// Whether replication had reached the current term at the last call of `turn`. It is kept to detect a change,
  /// because `last_state_` does not contain this fact.
  bool was_term_replicated_{false};
};

}  // namespace muster::grid::registry
