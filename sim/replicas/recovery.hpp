#pragma once

#include <cstddef>
#include <string>

#include "sim/replicas/cluster.hpp"

namespace muster::sim::replicas {

/// The last phase of a simulated run, which checks liveness. All faults end. A simulated operator chooses one replica
/// as the master and the others as slaves, restarts those that run in the wrong role, and waits. The master may
/// refuse a slave whose history of changes conflicts with its own. That slave restarts with a copy of the master's
/// database. The run fails if any other slave stays refused, or if a slave does not catch up in time.
class recovery {
 public:
  explicit recovery(cluster& simulation) : cluster_{simulation} {}

  /// Runs until the phase ends or the checker finds a violation.
  void run();
  /// Likewise with an arbiter, where the grid must recover by itself. The operator steps in only if all listed disks
  /// are lost, or the record is lost and no master can prove its term; it then returns false.
  [[nodiscard]] bool run_with_arbiter();

 private:
  void heal();
  /// Waits for handovers, copies and late writes to the arbiter.
  void let_pending_work_end();
  [[nodiscard]] bool can_recover_alone();
  /// Also sets `master_`.
  [[nodiscard]] bool has_converged_on_holder();
  void force_failover();
  [[nodiscard]] node_index choose_master();
  void assign_roles();
  /// Called when a replica has refused to start. If it is the chosen master, its next start uses --force. This happens
  /// at most three times in this phase.
  void force_refused_master(node_index index);
  /// Runs events until `condition` returns true, for at most `timeout`. Calls `condition` every 20 ms.
  template <typename Condition>
  bool wait_until(Condition condition, duration timeout);
  /// Whether the replica at `index` knows the current endpoints of all replicas, and lists the master first.
  [[nodiscard]] bool knows_all_replicas(node_index index);
  [[nodiscard]] bool has_converged();
  /// Does what the replicas' error messages advise. A slave that is refused because of its history restarts with a
  /// copy of the master's database. A master that has stepped down restarts with --force.
  void follow_refusal_advice();
  void check_change_succeeds();
  /// The replica that accepts changes, or `master_` if none does. The two can differ even after the faults have ended,
  /// because a master whose disk was full hands over as soon as automatic failover is resumed.
  [[nodiscard]] node_index serving_master();
  /// Under load, the master hands over to a random replica.
  void check_handover();
  /// While the arbiter refuses writes, no slave leaves the master, and changes succeed.
  void check_arbiter_without_writes();
  /// An idle grid adds no revisions to the arbiter, and still replaces a master that hangs or loses the arbiter.
  void check_idle_grid();
  /// The role leaves a master whose disk is full.
  void check_full_disk();
  [[nodiscard]] std::string describe_replicas();

  cluster& cluster_;
  node_index master_{0};
  std::size_t forced_starts_{0};
};

}  // namespace muster::sim::replicas
