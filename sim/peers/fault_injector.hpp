#pragma once

#include <string_view>

#include "sim/peers/run_state.hpp"

namespace muster::sim::peers {

/// Injects random faults. A lasting fault, such as a partition, ends after a random time.
class fault_injector {
 public:
  explicit fault_injector(run_state& simulation) : run_{simulation} {}

  void begin();
  /// Stops injecting new faults. The class `recovery` ends the faults that are still active.
  void end() noexcept { is_active_ = false; }

 private:
  void schedule_next();
  void inject();

  void kill_one();
  /// Kills a node and takes its host down too, as in a power failure.
  void lose_host();
  void kill_many();
  void ask_to_leave();
  void pause_one(bool stops_clock);
  void partition_network();
  void cut_link();
  void reset_connection();
  void degrade_network();
  void shift_clock();
  void move_to_free_host();
  void swap_hosts_of_two();

  [[nodiscard]] node_index random_node() { return run_.random().below(run_.size()); }
  [[nodiscard]] duration random_length();
  /// Tells the checker that messages to or from these two nodes may be lost.
  void excuse_losses(node_index first, node_index second);
  void log_fault(std::string_view source, std::string_view text);

  run_state& run_;
  bool is_active_{false};
};

}  // namespace muster::sim::peers
