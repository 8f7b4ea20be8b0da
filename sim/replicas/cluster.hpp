#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "muster/testing/scheduler.hpp"
#include "sim/replicas/checker.hpp"
#include "sim/replicas/command_checker.hpp"
#include "sim/replicas/network.hpp"
#include "sim/replicas/node.hpp"
#include "sim/replicas/scenario.hpp"
#include "sim/replicas/workload.hpp"
#include "sim/trace.hpp"

namespace muster::sim::replicas {

/// The machines of one simulation run, their network, the clients that propose changes, and the checker. When a process
/// ends, it restarts after a random delay. fault_injector.hpp causes the faults, and run.hpp controls the run.
class cluster final : private network::receiver, private node_observer {
 public:
  cluster(const scenario& settings, sabotage defect, prng& random, trace& log);
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;
  ~cluster() override;

  [[nodiscard]] const scenario& settings() const noexcept { return settings_; }
  [[nodiscard]] scheduler& clock() noexcept { return clock_; }
  [[nodiscard]] network& net() noexcept { return net_; }
  [[nodiscard]] simulated_arbiter& arbiter() noexcept { return arbiter_; }
  [[nodiscard]] prng& random() noexcept { return random_; }
  [[nodiscard]] trace& log() noexcept { return log_; }
  [[nodiscard]] checker& checks() noexcept { return checker_; }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] node& at(node_index index) { return *nodes_[index]; }

  /// The role and other options that the simulated operator has chosen for the next start of a machine's replica.
  struct desired_state {
    start_options options;
  };
  [[nodiscard]] desired_state& desired(node_index index) { return desired_[index]; }
  /// After `delay`, starts the process with the options in `desired(index)`, unless it is already running. Then clears
  /// the options `force` and `copy_from`, which apply to one start only.
  void start_later(node_index index, duration delay);
  void start_now(node_index index);

  /// `callback` runs whenever a process has ended because its replica refused to start (`phase::start_refused`).
  void on_refused_start(std::function<void(node_index)> callback) { on_refused_start_ = std::move(callback); }

  /// Makes the clients propose changes at the average rate that `settings()` specifies, until `end_calls`.
  void begin_calls();
  void end_calls() noexcept { is_calling_ = false; }
  /// Proposes one random change to a machine's replica. Returns the id of this call.
  ticket call(node_index index);
  /// Does nothing if the replica is down.
  void issue(node_index index, const command& issued);
  [[nodiscard]] bool has_had_commands() const noexcept { return has_had_commands_; }
  [[nodiscard]] bool has_open_commands() const noexcept { return commands_.has_open_commands(); }
  /// How many events the replicas have reported, indexed by `grid::replication::event_kind`.
  [[nodiscard]] const std::vector<std::uint64_t>& event_counts() const noexcept { return event_counts_; }
  /// Whether the call `id` has succeeded.
  [[nodiscard]] bool succeeded(ticket id) const { return succeeded_.contains(id); }

  /// Runs the scheduler's next event. False if the checker has found a violation, or if there are no more events.
  bool step();

 private:
  void deliver(node_index to, peer_id from, bytes content) override { nodes_[to]->deliver(from, std::move(content)); }
  void peer_gone(node_index index, peer_id peer) override { nodes_[index]->peer_gone(peer); }

  void on_started(node_index index) override { checker_.on_started(index); }
  void on_durable(node_index index, const durable_step& step) override { checker_.on_durable(index, step); }
  void on_effects(node_index index, const grid::replication::ready& effects) override;
  void on_completion(node_index index, ticket id, const result<grid::lineage::serial>& outcome) override;
  void on_event(node_index index, const grid::replication::event& event) override;
  void on_resumed(node_index index) override { checker_.on_resumed(index); }
  void on_turn(node_index index) override { checker_.on_turn(index); }
  void on_ended(node_index index, bool refused_to_start) override;
  void on_violation(std::string message) override { checker_.on_violation(std::move(message)); }

  void schedule_calls();
  ticket send_call(node_index index, const generated_change& change);
  /// Plays a client that gives up on call `id` after a while, and sends the same change to any master.
  void repeat_unless_done(ticket id, const generated_change& change);
  /// The running replicas that accept changes, or with `takes_any` all running ones.
  [[nodiscard]] std::vector<node_index> targets(bool takes_any) const;

  scenario settings_;
  prng& random_;
  trace& log_;
  scheduler clock_;
  network net_;
  simulated_arbiter arbiter_;
  world world_;  // gives each node references to what all nodes share, such as `clock_` and `net_`
  std::vector<std::unique_ptr<node>> nodes_;
  checker checker_;
  command_checker commands_;
  bool has_had_commands_{false};
  workload workload_;
  std::vector<desired_state> desired_;
  std::function<void(node_index)> on_refused_start_;
  bool is_calling_{false};
  std::uint64_t last_ticket_{0};
  std::set<ticket> succeeded_;
  std::vector<std::uint64_t> event_counts_;
};

}  // namespace muster::sim::replicas
