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
  fault_injector(cluster& simulation, sabotage defect);

  void begin();
  /// Stops injecting new faults. Faults that are still active are ended later, by recovery.cpp.
  void end() noexcept { is_active_ = false; }

 private:
  void schedule_next();
  void inject();
  void force_refused_master(node_index index);

  void kill_one();
  void kill_all();
  void stop_one();
  void pause_one();
  void partition_network();
  void promote_carefully();
  void promote_recklessly();
  void fill_disk();
  void break_disk();
  void slow_disk();
  void restart_as_copy();
  void back_up_or_restore();
  void clone_master();

  [[nodiscard]] node_index random_node() { return cluster_.random().below(cluster_.size()); }
  [[nodiscard]] duration random_fault_length();
  /// The first replica whose desired role is master, or replica 0 if there is none.
  [[nodiscard]] node_index desired_master();
  void log_fault(node_index index, std::string_view text);

  cluster& cluster_;
  sabotage defect_;
  bool is_active_{false};
  std::vector<std::optional<disk_image>> backups_;
};

}  // namespace muster::sim::replicas
