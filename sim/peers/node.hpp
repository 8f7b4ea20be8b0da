#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/peers/actors.hpp"
#include "sim/peers/checker.hpp"
#include "sim/peers/member_links.hpp"
#include "sim/peers/network.hpp"
#include "sim/peers/receptionist_driver.hpp"
#include "sim/peers/scenario.hpp"
#include "sim/trace.hpp"

namespace muster::sim::peers {

/// The parts of a simulation that all machines share.
struct environment {
  const scenario& settings;
  sabotage defect;
  scheduler& clock;
  network& net;
  trace& log;
  prng& random;
  checker& checks;
  /// Called when a process has ended, for any reason.
  std::function<void(node_index)> on_ended;
};

/// One simulated machine and its process. The process contains a cluster node and a receptionist, which exchange
/// messages with a small delay. Each of the two works in *turns*: it handles one or more inputs, then emits the
/// effects. The process's steady clock starts at a random time and drifts; the machine's wall clock can be set.
class node {
 public:
  node(node_index index, environment& env);
  ~node();
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] node_index index() const noexcept { return index_; }
  /// The index of the machine's network address. It changes only while no process runs.
  [[nodiscard]] node_index host() const noexcept { return host_; }
  void set_host(node_index to) noexcept { host_ = to; }
  [[nodiscard]] bool is_running() const noexcept { return process_ != nullptr; }
  [[nodiscard]] bool is_paused() const noexcept { return is_paused_; }
  [[nodiscard]] bool is_leaving() const;
  /// Whether the node has ended its membership while its process still runs.
  [[nodiscard]] bool has_ended() const;
  /// Whether the node may do work at this moment that only one side of a partition may do.
  [[nodiscard]] bool serves() const;
  /// Null while no process runs.
  [[nodiscard]] const cluster::node_core* core() const noexcept;
  [[nodiscard]] const receptionist_driver* driver() const noexcept;

  void start();
  /// Simulates kill -9, or a power failure if `host_goes_down` is true.
  void kill(bool host_goes_down = false);
  /// Leaves gracefully: withdraws the registrations, waits for the last actor messages, and then leaves the cluster.
  void leave();
  void pause(bool stops_clock = false);
  void resume();
  void shift_wall_clock(std::int64_t forward_ms) noexcept { wall_offset_ms_ += forward_ms; }

  void deliver(const cluster::shared_frame& frame);
  void connection_lost(node_index to_host);
  void connection_refused(node_index to_host);

  /// Runs a function as if it were a message to the receptionist. Does nothing if no process runs.
  void call(std::function<void(receptionist_driver&)> callback);
  /// Sends a message to an actor on the node that `node` identifies by name and incarnation.
  void tell(const actor_node& node);
  /// Sends a message to a reachable actor listed under the key, if there is one. A non-empty `name` restricts the
  /// choice to the node of that name.
  void tell_by_listing(const any_key& key, const std::string& name = {});
  /// Watches a remote actor, which may have ended long ago.
  void watch(const actor_address& target);
  /// Cancels a random watch.
  void unwatch();
  /// The address of one of the actors that exist for other nodes to watch. A process must be running.
  [[nodiscard]] actor_address watchable(std::size_t index) const;
  void stop_watchable(std::size_t index);

 private:
  struct process;

  [[nodiscard]] instant local_now() const;
  [[nodiscard]] std::uint64_t wall_clock_ms() const;
  /// Runs a function that gives the core an input, then schedules a turn. Both wait while the process is paused.
  void feed_core(std::function<void(process&)> callback);
  /// These simulate a message to the receptionist or to the cluster node. Each receiver runs its callbacks in order,
  /// after a short delay. A callback waits while the process is paused, and is dropped if the process ends.
  void post_to_receptionist(std::function<void(process&)> callback);
  void post_to_node(std::function<void(process&)> callback);
  void post(instant& last_due, std::function<void(process&)> callback);
  void schedule_turn();
  void turn();
  void schedule_tick();
  void apply_effects(const cluster::ready& effects);
  void send(const std::vector<cluster::outgoing>& frames);
  void apply_watch_effects(const cluster::ready& effects);
  void report_actor_end(const cluster::actor_key& key);
  /// Corrupts the effects if `env_.defect` asks for it, to prove that the checker notices.
  void tamper(cluster::ready& effects);
  void tamper_with_watches(cluster::ready& effects);
  [[nodiscard]] bool should_drop(const cluster::outgoing& frame) const;
  void deliver_to_actor(const member_links::delivery& arrived);
  /// Whether the node is a very new member.
  [[nodiscard]] bool is_newcomer(const actor_node& sender) const;
  /// Leaves the cluster once the links have sent their messages, or the wait for that has timed out.
  void leave_if_sent(process& proc);
  void end_receptionist_turn();
  /// Sends a message to `target`, like a caller that has just found `target` in a listing of the receptionist.
  void tell_listed(const actor_address& target);
  static void tell(process& sender, const actor_address& target, std::uint64_t number);
  void withdraw_all(process& proc);
  /// Whether the link is now uncut in both directions, drops no frames, and delays them by less than 200 ms.
  [[nodiscard]] bool has_lossless_link(node_index other_host) const;
  void apply_change(const receptionist_driver::registration_change& change);
  /// `host_answers` is true if the machine stays up. Peers then see broken and refused connections instead of silence.
  void end_process(bool host_answers);
  [[nodiscard]] bool sabotaged(sabotage defect) const noexcept { return env_.defect == defect; }
  [[nodiscard]] duration random_delay(duration limit);

  node_index index_;
  node_index host_;
  std::string name_;
  environment& env_;
  bool is_paused_{false};
  bool is_clock_stopped_{false};
  instant paused_since_{};
  std::uint64_t last_process_id_{0};
  std::int64_t wall_offset_ms_{0};
  std::uint64_t incarnation_ms_{0};  ///< the wall clock time that determines the process's first incarnation
  std::unique_ptr<process> process_;
};

/// Describes a frame in one line, for the trace.
[[nodiscard]] std::string describe_frame(const bytes& frame);

}  // namespace muster::sim::peers
