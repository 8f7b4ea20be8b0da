#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/peers/checker.hpp"
#include "sim/peers/network.hpp"
#include "sim/peers/node.hpp"
#include "sim/peers/scenario.hpp"
#include "sim/trace.hpp"

namespace muster::sim::peers {

/// The machines of one run, the network between them, and the checker. fault_injector.hpp causes the faults,
/// workload.hpp plays the applications, and run.hpp controls the run.
class run_state final : private network::receiver {
 public:
  run_state(const scenario& settings, sabotage defect, prng& random, trace& log);
  run_state(const run_state&) = delete;
  run_state& operator=(const run_state&) = delete;
  ~run_state() override;

  [[nodiscard]] const scenario& settings() const noexcept { return settings_; }
  [[nodiscard]] sabotage defect() const noexcept { return env_.defect; }
  [[nodiscard]] scheduler& clock() noexcept { return clock_; }
  [[nodiscard]] network& net() noexcept { return net_; }
  [[nodiscard]] prng& random() noexcept { return random_; }
  [[nodiscard]] trace& log() noexcept { return log_; }
  [[nodiscard]] checker& checks() noexcept { return checker_; }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] node& at(node_index index) { return *nodes_[index]; }

  /// The number of addresses on the network. `machine_at` returns the machine at an address, if there is one.
  [[nodiscard]] std::size_t hosts() const noexcept { return machines_by_host_.size(); }
  [[nodiscard]] std::optional<node_index> machine_at(node_index host) const { return machines_by_host_[host]; }
  /// Moves a machine to a free address. Its process must be down.
  void move(node_index index, node_index to_host);
  /// Swaps the addresses of two machines. Their processes must be down.
  void swap(node_index first, node_index second);

  /// The longest delay before an ended process restarts.
  void set_restart_after_max(duration delay_max) noexcept { restart_after_max_ = delay_max; }
  /// Starts the machine's process after `delay`, unless one is running by then.
  void start_later(node_index index, duration delay);

  /// Runs the next event. False if the checker has found a violation, or if there are no more events.
  bool step();

 private:
  void deliver(node_index host, const cluster::shared_frame& frame) override {
    nodes_[*machines_by_host_[host]]->deliver(frame);
  }
  void connection_lost(node_index host, node_index to) override {
    nodes_[*machines_by_host_[host]]->connection_lost(to);
  }
  void connection_refused(node_index host, node_index to) override {
    nodes_[*machines_by_host_[host]]->connection_refused(to);
  }

  scenario settings_;
  prng& random_;
  trace& log_;
  scheduler clock_;
  network net_;
  checker checker_;
  environment env_;
  duration restart_after_max_;
  std::vector<std::unique_ptr<node>> nodes_;
  std::vector<std::optional<node_index>> machines_by_host_;  ///< the machine at each address
};

}  // namespace muster::sim::peers
