#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "sim/replicas/cluster.hpp"

namespace muster::sim::replicas {

/// Injects random faults, and plays the human operator who restarts and promotes replicas. When it injects a lasting
/// fault, such as a partition, it also schedules the end of that fault.
class fault_injector {
 public:
  /// `defect` is a bug that a test plants to prove that the checker finds it. This class plants only `clones_a_master`.
  fault_injector(cluster& simulation, sabotage defect);

  void begin();
  /// Stops injecting new faults. Faults that are still active are ended later, by recovery.cpp.
  void end() noexcept { is_active_ = false; }

 private:
  void schedule_next();
  void inject();
  /// A burst goes mostly to one replica, so that its commands meet each other.
  void schedule_commands();
  void issue_random_command(node_index subject);
  /// Plays the operator after replica `index` has refused to start as master. The operator may add --force, choose
  /// another master, or both.
  void handle_refused_start(node_index index);

  void kill_one();
  void kill_all();
  void stop_one();
  void pause_one();
  void partition_network();
  /// Kills the master, then promotes a slave that has every change confirmed to a caller, if there is one.
  void promote_carefully();
  /// Turns a random slave into a master, or a random master into a slave, without looking at its data.
  void promote_recklessly();
  void fill_disk();
  void break_disk();
  void slow_disk();
  /// Restarts a random replica so that it copies another replica's database, as with --initdb-from-replica.
  void restart_as_copy();
  void back_up_or_restore();
  void empty_disk();
  void disturb_arbiter();
  void lose_record();
  /// Returns only to a snapshot that the record can expose; see the limits in docs/reference/grid-guarantees.md.
  void take_or_restore_snapshot();
  /// Overwrites another replica's disk with the master's, isolates that replica, and restarts it as a second master.
  void clone_master();

  [[nodiscard]] node_index random_node() { return cluster_.random().below(cluster_.size()); }
  [[nodiscard]] duration random_fault_length();
  /// The first replica that the operator has configured as master, or replica 0 if there is none.
  [[nodiscard]] node_index desired_master();
  void log_fault(node_index index, std::string_view text);

  cluster& cluster_;
  sabotage defect_;
  bool is_active_{false};
  std::vector<std::optional<disk_image>> backups_;
  std::vector<std::optional<disk_image>> snapshots_;
};

}  // namespace muster::sim::replicas
