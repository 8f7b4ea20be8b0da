#pragma once

#include <string_view>

#include "sim/peers/run_state.hpp"

namespace muster::sim::peers {

/// Causes the faults of the scenario. Each fault schedules its own end.
class fault_injector {
 public:
  explicit fault_injector(run_state& simulated_site) : site_{simulated_site} {}

  void begin();
  /// Stops injecting new faults. The class `recovery` ends the faults that are still active.
  void end() noexcept { active_ = false; }

 private:
  void schedule_next();
  void inject();

  void kill_some();
  void lose_host();
  void kill_many();
  void let_leave();
  void pause_some(bool clock_stands);
  void partition_network();
  void cut_link();
  void reset_connection();
  void degrade_network();
  void set_clock();
  void move_some();
  void swap_some();

  [[nodiscard]] node_index any() { return site_.random().below(site_.size()); }
  [[nodiscard]] duration random_length();
  /// Informs the checker that both nodes may lose messages.
  void touch(node_index first, node_index other);
  void note(std::string_view source, std::string_view text);

  run_state& site_;
  bool active_{false};
};

}  // namespace muster::sim::peers
