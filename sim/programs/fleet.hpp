#pragma once

#include <string>
#include <vector>

#include "muster/cluster/test_transport.hpp"
#include "sim/programs/site.hpp"

namespace muster::sim::programs {

/// Starts, stops and restarts the processes of a run, as an operator would.
class fleet {
 public:
  fleet(site& run, workload& work);
  fleet(const fleet&) = delete;
  fleet& operator=(const fleet&) = delete;
  ~fleet();

  /// The latest process of each node.
  [[nodiscard]] const std::vector<process*>& present() const noexcept { return present_; }
  [[nodiscard]] cluster::testing::memory_network& network() noexcept { return network_; }

  void stop(process& target);
  void kill(process& target);
  /// Restarts the processes that have ended. If a process still runs but its node had to leave the cluster, the node
  /// joins again.
  void repair();
  /// True if all nodes run, have joined the cluster, reach each other and, with `keep_majority`, have a majority.
  [[nodiscard]] bool is_whole() const;

 private:
  [[nodiscard]] process* start(const std::string& name);
  void join(process& target);

  site& site_;
  workload& workload_;
  cluster::testing::memory_network network_;
  std::vector<std::string> names_;  // also the addresses
  std::vector<process*> present_;
};

}  // namespace muster::sim::programs
