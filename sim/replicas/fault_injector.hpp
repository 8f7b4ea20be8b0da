#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "sim/replicas/cluster.hpp"

namespace muster::sim::replicas {

/// Causes the faults of the scenario, and plays the human operator, who restarts and promotes replicas. Each fault
/// schedules its own end.
class fault_injector {
 public:
  fault_injector(cluster& simulation, sabotage defect);

  void begin();
  /// Stops injecting new faults. The class `recovery` ends the faults that are still active.
  void end() noexcept { active_ = false; }

 private:
  void schedule_next();
  void inject();
  void refused_start(node_index index);

  void kill_some();
  void kill_all();
  void stop_some();
  void pause_some();
  void partition_network();
  void promote_carefully();
  void promote_recklessly();
  void fill_disk();
  void break_disk();
  void slow_disk();
  void order_copy();
  void restore_some();
  void clone_master();

  [[nodiscard]] node_index any() { return cluster_.random().below(cluster_.size()); }
  [[nodiscard]] duration random_length();
  /// The replica that the operator wants as master; the first one if there are several.
  [[nodiscard]] node_index intended_master();
  void note(node_index index, std::string_view text);

  cluster& cluster_;
  sabotage defect_;
  bool active_{false};
  std::vector<std::optional<disk_image>> backups_;
};

}  // namespace muster::sim::replicas
