#pragma once

#include <map>
#include <memory>
#include <string>

#include "muster/grid/node/node.hpp"
#include "sim/nodes/machine.hpp"

namespace muster::sim::nodes {

/// Simulates the process of a grid node. It runs the real `grid::node::node`, called the core, on a simulated machine.
/// It checks that the core answers no request twice, and that files that hang block neither a caller nor a shutdown.
class node {
 public:
  node(run_state& run, const history& catalog_history, replica_list& replicas, network& net, std::size_t number);

  void start();
  /// Stops the node cleanly. A simulated service manager starts the node again after every stop or kill.
  void stop();
  void kill();
  /// Kills the node and its servers. The node's connections become silent, but do not close.
  void lose_power();
  /// Delays all further actions for the server, or else only their results, until `length` has passed.
  void hang_files(const std::string& server, duration length);

  /// Null while the node does not run.
  [[nodiscard]] const grid::node::node* core() const noexcept { return core_.get(); }
  [[nodiscard]] machine& host() noexcept { return machine_; }
  [[nodiscard]] const machine& host() const noexcept { return machine_; }
  /// Whether the node still owes a reply to a replica, on a connection that is open.
  [[nodiscard]] bool has_unanswered_requests() const;
  [[nodiscard]] bool has_hanging_files() const;

 private:
  struct open_link {
    connection* conn{nullptr};
    /// By request id: the server that the request starts, stops, enables or signals, or an empty string.
    std::map<std::uint64_t, std::string> unanswered{};
  };

  void turn();  ///< carries out the pending effects of the core
  void check_adoption();
  void expect_end();
  void expect_answer(grid::node::protocol::link_id link, const grid::node::protocol::request& request);
  [[nodiscard]] bool hangs(const std::string& server) const;
  void connect(const grid::node::new_link& request);
  void receive(grid::node::protocol::link_id link, std::optional<grid::node::protocol::to_node> message);
  void send(grid::node::outgoing message);
  void search_replicas();
  void handle_process_ended(const grid::node::process_ended& ended);
  /// Passes an input to the core at `time`, unless the node's process has ended by then.
  void input_at(instant time, task input);
  /// Runs the input after a random delay, but not before `last_time`. Updates `last_time` to the chosen time, so that
  /// inputs that use the same variable run in order.
  void input_in_order(instant& last_time, task input);

  run_state& run_;
  replica_list& replicas_;
  network& network_;
  node_index index_;
  machine machine_;
  bool is_stopping_{false};                            ///< and not reloading
  std::map<std::string, std::int32_t> active_at_end_;  ///< the process ids that the last core has left
  std::uint64_t end_expectations_{0};                  ///< counts the calls of `expect_end`; only the latest applies
  turn_timer timer_;

  std::unique_ptr<grid::node::node> core_;
  std::uint64_t incarnation_{0};  ///< how many times the node's process has ended
  std::map<grid::node::protocol::link_id, open_link> links_;
  std::map<std::string, instant> last_action_times_;  ///< by server: when the machine performs the core's latest action
  std::map<std::string, instant> last_event_times_;   ///< by server: when the core gets the machine's latest event
  std::map<std::string, instant> hangs_until_;        ///< by server
};

}  // namespace muster::sim::nodes
