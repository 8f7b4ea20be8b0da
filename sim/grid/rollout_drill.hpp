#pragma once

#include <functional>
#include <map>
#include <string>

#include "sim/grid/administrator.hpp"

namespace muster::sim::grid {

/// Updates, rolls back and restarts one service while its master is reloaded, killed, restarted or replaced. There are
/// no other faults, and no operator helps. It promises that:
///
/// 1. Some process of the service lasts through each half second, if it has two copies or starts first.
/// 2. Each rollout is complete in the end: all copies have new processes, of the wanted version.
class rollout_drill {
 public:
  rollout_drill(site& grid, ledger& history, administrator& admin) : grid_{grid}, ledger_{history}, admin_{admin} {}

  /// Call it on a healthy grid. It removes its application before it calls `then`.
  void start(std::function<void()> then);

 private:
  /// The versions of the service's processes, by machine and process id.
  using process_list = std::map<std::pair<node_index, std::int32_t>, version>;

  void begin_round(machine& master);
  void deploy(machine& master);
  void restart(machine& master);
  void disturb();
  void watch();
  [[nodiscard]] bool is_settled(const machine* master) const;
  [[nodiscard]] IceGrid::ApplicationDescriptor descriptor_for(version release) const;
  [[nodiscard]] registry::update_policy any_policy();
  [[nodiscard]] process_list processes() const;

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  administrator& admin_;
  std::function<void()> then_;
  std::vector<node_index> copies_;
  bool starts_first_{false};
  int round_{0};
  instant round_began_at_{};
  std::vector<version> releases_;  ///< of each version of the application
  process_list replaced_;          ///< at the beginning of the round
  process_list last_seen_;
};

}  // namespace muster::sim::grid
