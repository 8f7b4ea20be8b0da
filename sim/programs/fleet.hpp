#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "muster/cluster/test_transport.hpp"
#include "sim/programs/run_state.hpp"

namespace muster::sim::programs {

/// Starts, stops and restarts the processes of a simulated cluster, as an operator would.
class fleet {
 public:
  static constexpr duration majority_delay = std::chrono::seconds{3};
  static constexpr duration removal_timeout = std::chrono::seconds{8};

  fleet(run_state& run, workload& work);
  fleet(const fleet&) = delete;
  fleet& operator=(const fleet&) = delete;
  ~fleet();

  /// The latest process of each node whose machine exists.
  [[nodiscard]] const std::vector<process*>& current() const noexcept { return current_; }
  [[nodiscard]] cluster::testing::memory_network& network() noexcept { return network_; }

  /// Begins an orderly shutdown of the process.
  void stop(process& target);
  /// Simulates a crash: the process goes off the network at once.
  void kill(process& target);
  /// The process's machine disappears without a sound, until `replace` is called.
  void vanish(process& target);
  void replace(const process& vanished);
  /// Starts a node that is no seed, in a place after those of the first nodes.
  [[nodiscard]] process& add();
  /// Shuts down the nodes that `add` has started, for good.
  void retire_added();
  /// Restarts the processes that have ended. Makes a running process join again if it had to leave the cluster.
  void repair();
  /// True if all nodes run, have joined the cluster and reach each other. With the option `keep_majority`, each node
  /// must also have had recent contact with a majority.
  [[nodiscard]] bool is_healthy() const;
  /// True if no node still lists a process that has ended.
  [[nodiscard]] bool has_removed_all_others() const;

 private:
  [[nodiscard]] std::string seed_of(char place) const;
  [[nodiscard]] process* start(char place, const std::string& name);
  void join(process& target);
  /// What the agent of `viewer` lists. Machines that are gone stay in it.
  [[nodiscard]] std::vector<std::string> instances_for(const std::string& viewer) const;

  run_state& run_;
  workload& workload_;
  cluster::testing::memory_network network_;
  std::vector<std::string> seeds_;
  std::vector<process*> current_;
};

}  // namespace muster::sim::programs
