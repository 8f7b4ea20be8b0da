#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/node/context.hpp"
#include "muster/grid/node/drain_queue.hpp"
#include "muster/grid/node/host_watch.hpp"
#include "muster/grid/node/plan_store.hpp"
#include "muster/grid/node/replicas/replica_sessions.hpp"
#include "muster/grid/node/revocation_store.hpp"
#include "muster/grid/node/server/server.hpp"
#include "muster/grid/node/server/start_checks.hpp"

namespace muster::grid::node {

/// A server that is assigned to the node.
struct own_server {
  shared_plan plan;
  protocol::server_status status;
};

/// The core of a node: it runs the servers that a replica assigns to it, and reports their state to all replicas.
/// Sans-IO, and owned by one strand. The driver passes inputs to `handle_*`, and calls `poll_ready` after them and at
/// `next_deadline`.
class node {
 public:
  node(options settings, const std::vector<found_server>& directories, prng& random, instant now);
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  /// Adds a replica that the driver has found in the search that `ready::wants_search` requested.
  void handle_replica_found(const catalog::encoded_proxy& internal_proxy, found_by origin, instant now);
  void handle_connected(link_id link, instant now);
  void handle_message(link_id link, protocol::to_node message, instant now);
  /// Call it when the connection to a replica has closed, or could not be opened.
  void handle_closed(link_id link, const std::string& reason, instant now);
  /// Moves the node to the grid of `database`. Call it when the replica in this process has abandoned the database
  /// `former` and its servers.
  void handle_grid_changed(const uuid& former, const uuid& database, instant now);
  /// Sets the load that the next `hello` and `pong` report.
  void handle_load(const protocol::load_averages& load) noexcept { load_ = load; }
  /// Sets the wall clock, which is used for timestamps, never for timeouts. `wall_clock` is the time since 1970 at
  /// `now`.
  void handle_wall_clock(duration wall_clock, instant now) noexcept {
    shared_.wall_clock_offset = wall_clock - now.time_since_epoch();
  }
  void handle_condition(protocol::daemon_condition condition, instant now);
  /// Sets the address at which a replica sees this node. Without an agent, the node's services are listed there.
  void handle_seen_address(const std::string& address, instant now);
  /// Records why a reload was rejected. The node reports the reason until its process exits.
  void handle_reload_refused(std::string reason, instant now);
  /// Forwards the servers' memory and CPU usage to the replicas.
  void handle_usage(const protocol::usage_report& usage, instant now);

  void handle_action_done(const action_done& done, instant now);
  void handle_call_done(const call_done& done, instant now);
  void handle_process_ended(const process_ended& ended, instant now);
  void handle_process_replaced(const process_replaced& replaced, instant now);
  /// Sends the result of an `inspection_job` (a file read or a call to an admin facet) to the replica that asked.
  void handle_inspected(outgoing reply, instant now);
  /// Tells the replicas that a log of the server may have changed since it was last read.
  void handle_log_changed(const std::string& server_id, instant now);

  /// Handles a request from the node's own locator like one from a replica. The answer is in `ready::local_replies`.
  void handle_local_request(const protocol::request& asked, instant now);

  /// Stops all servers, reports their state, and closes the links. It does not wait for any replica.
  void handle_stop(instant now);
  /// Stops the node, but leaves its servers running for the next node process. Waits up to a second for the replicas to
  /// acknowledge the reload.
  void handle_reload(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;

  /// Whether the node has carried out its first `assignment`, the message in which a replica lists the servers to run.
  [[nodiscard]] bool has_applied_assignment() const noexcept { return has_applied_assignment_; }
  /// Whether the node has stopped. If so, the process may exit once the driver has performed the last effects.
  [[nodiscard]] bool has_stopped() const noexcept { return shared_.has_stopped; }
  /// The error that made the node stop by itself; empty if there is none.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  /// Returns the status of each server, as of the last `poll_ready`.
  [[nodiscard]] std::vector<protocol::server_status> statuses() const;
  [[nodiscard]] std::optional<own_server> find_server(const std::string& id) const;
  [[nodiscard]] std::vector<own_server> servers_with(std::string_view adapter_or_group) const;
  [[nodiscard]] grid_view view() const {
    return {grid_.database().value_or(uuid{}), sessions_.contacts(), grid_.replica_count(), sessions_.failures()};
  }

 private:
  struct entry {
    entry(const found_server& directory, context& shared) : life_cycle{directory, shared} {}

    server life_cycle;
    instant deadline{instant_never};   ///< the time under which `deadlines_` lists this server
    instant report_at{instant_never};  ///< when a delayed report is due (`server::take_report_delay`)
    std::optional<protocol::server_status> last_reported;
  };

  /// The notices that a replica has sent ahead of its next `assignment` message. They apply only to that message.
  struct announcements {
    std::set<std::string> removals;
    protocol::update_notice update;
    protocol::server_notice servers;
  };

  struct unfinished_assignment {
    link_id link;
    protocol::applied answer;
    std::set<std::string> unsettled_servers;  ///< the servers whose changes are still in progress
    bool is_complete{false};
    std::set<std::string> live_servers;  ///< servers that get changed properties without a restart
    std::set<std::string> reviewed_servers;
  };

  template <typename SessionMessage>
  void receive(link_id link, const SessionMessage& message);
  void receive(link_id link, const protocol::refusal& message);
  void receive(link_id link, const protocol::ping& message);
  void receive(link_id link, protocol::assignment& message);
  void receive(link_id link, const protocol::request& message);
  void receive(link_id link, const protocol::removal_notice& message);
  void receive(link_id link, protocol::update_notice& message);
  void receive(link_id link, protocol::agent_data& message);
  void receive(link_id link, protocol::server_notice& message);
  void receive(link_id link, const protocol::revocation_list& message);

  template <typename Command>
  void execute(const Command& command, const caller& requester);
  void execute(const protocol::register_adapter& command, const caller& requester);
  void execute(const protocol::inspect& command, const caller& requester);
  void execute(const protocol::ping_node& command, const caller& requester);
  void execute(const protocol::shut_down_node& command, const caller& requester);
  void execute(const protocol::drain_node& command, const caller& requester);
  void execute(const protocol::check_start& command, const caller& requester);

  template <typename Input>
  void pass_to_server(const Input& input, instant now);
  void advance(const std::string& id);

  void assign_stored_plan(const catalog::descriptor::server_plan& plan);
  void store_files();
  void settle_assignments();
  void send_reports();
  [[nodiscard]] bool may_end() const;

  context shared_;
  own_grid grid_{shared_};
  replica_sessions sessions_{shared_, grid_};
  plan_store plans_{shared_};
  revocation_store revocations_{shared_};
  host_watch host_;  ///< watches the writes of the node's own state files; each server watches its own actions
  protocol::load_averages load_{};
  protocol::daemon_condition condition_;
  std::string reload_refusal_;
  protocol::node_condition reported_condition_;
  drain_queue drains_;
  start_checks checks_{shared_};

  std::map<std::string, entry> servers_;
  std::set<std::pair<instant, std::string>> deadlines_;
  std::set<std::string> dirty_servers_;  ///< the servers that may have changed since the last `poll_ready`
  std::vector<unfinished_assignment> assignments_;
  /// The servers whose directories the node found at startup. Cleared when a replica first sends the list of servers.
  std::set<std::string> found_on_disk_;
  /// Servers that are no longer deployed here, and whose data the master may still tell the node to delete.
  std::set<std::string> undecided_removals_;
  announcements announced_;
  std::vector<link_id> reported_links_;  ///< the links on which the node has sent its first report

  bool has_applied_assignment_{false};
  instant reload_deadline_{instant_never};
  std::vector<link_id> notified_links_;  ///< the links whose replicas have yet to acknowledge the `reload_notice`
  std::string failure_;
};

}  // namespace muster::grid::node
