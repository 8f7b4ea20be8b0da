#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "sim/replicas/cluster.hpp"

namespace muster::sim::replicas {

/// Causes the faults of the scenario, and plays the human operator, who restarts and promotes replicas. A fault that
/// lasts for a time, such as a partition, schedules its own end.
class fault_injector {
 public:
  fault_injector(cluster& simulation, sabotage defect);

  void begin();
  /// Stops injecting new faults. The class `recovery` ends the faults that are still active.
  void end() noexcept { is_active_ = false; }

 private:
  void schedule_next();
  void inject();
  void handle_refused_start(node_index index);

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
  void order_copy();
  void back_up_or_restore();
  void clone_master();

  [[nodiscard]] node_index random_node() { return cluster_.random().below(cluster_.size()); }
  [[nodiscard]] duration random_length();
  /// The replica that the operator wants as master; the first one if there are several.
  [[nodiscard]] node_index desired_master();
  void log_fault(node_index index, std::string_view text);

  cluster& cluster_;
  sabotage defect_;
  bool is_active_{false};
  std::vector<std::optional<disk_image>> backups_;
};

}  // namespace muster::sim::replicas
