#pragma once

#include <string>

#include "sim/peers/run_state.hpp"
#include "sim/peers/workload.hpp"

namespace muster::sim::peers {

/// The last phase of a simulation run, which checks liveness. The faults and the workload's calls end, and stopped
/// processes restart. Within a time limit the nodes must form one cluster, and their receptionists must list exactly
/// the registered actors. Then no listing may change. Next, all watched actors stop, and their watchers must be
/// notified. Finally one node leaves and returns, and no message to a listed actor may be lost.
class recovery {
 public:
  recovery(run_state& simulation, workload& calls) : run_{simulation}, workload_{calls} {}

  /// Runs until the phase ends or the checker finds a violation.
  void run();

 private:
  void end_faults();
  /// Runs events until `condition` returns true, for at most `timeout`.
  template <typename Condition>
  bool wait_until(Condition condition, duration timeout);
  /// Kills the processes that are no longer members, so that they restart.
  void kill_non_members();
  [[nodiscard]] bool is_one_cluster();
  [[nodiscard]] bool listings_are_correct();
  /// Stops all actors that the workload uses as targets of watches. Every watcher must get `terminated`, and no watch
  /// may remain.
  void end_watches();
  /// The nodes send messages to the actors in their listings while one node leaves and returns. Every message must
  /// arrive.
  void send_during_leave();
  /// Describes the state of each node, for a failure message.
  [[nodiscard]] std::string describe_nodes();

  run_state& run_;
  workload& workload_;
};

}  // namespace muster::sim::peers
