#pragma once

#include <cstdint>
#include <deque>

#include "sim/peers/run_state.hpp"

namespace muster::sim::peers {

/// Makes random calls on all machines: register, deregister, subscribe, unsubscribe, find, stop, tell and watch. It
/// uses few keys and actors, so that calls often conflict.
class workload {
 public:
  explicit workload(run_state& simulation) : run_{simulation} {}

  void begin();
  void end() noexcept { is_active_ = false; }
  /// Replaces each machine's registrations with a single one. Then every node has room for all registrations of the
  /// cluster, even in a run with low limits.
  void reduce_registrations();
  /// Removes all registrations of machine `index`.
  void withdraw_all(node_index index);
  /// Each machine has a few extra actors for other nodes to watch. Stops these actors on all machines.
  void stop_all_watchable();

 private:
  void schedule_next();
  void make_random_call(node_index index);
  void stop_actor(node_index index, std::uint64_t actor);
  void tell_random_actor(node_index from);
  void watch_random_actor(node_index from);
  [[nodiscard]] any_key random_key();
  [[nodiscard]] gossip::entry entry_of(std::uint64_t actor);

  run_state& run_;
  bool is_active_{false};
  std::deque<actor_address> past_targets_;  ///< actors that were watched before; they may have ended since
};

}  // namespace muster::sim::peers
