#pragma once

#include <functional>
#include <map>
#include <string>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Updates, rolls back, restores and restarts one service, deploys broken releases, and undoes updates. Meanwhile its
/// master is reloaded, killed, restarted or replaced, or a machine loses power, or operators try to drain all of its
/// machines. There are no other faults, and no operator helps. It promises that:
///
/// 1. Some healthy process of the service lasts through each half second, if it has two copies or starts first. To lose
///    the machine of a copy, it needs three. During drains that period is 5 ms, because a copy may take over as soon
///    as it has started.
/// 2. Each rollout ends, and all copies then run the stored version. That is the previous one after a broken release or
///    an acknowledged undo. Otherwise all copies have new processes of the wanted one, unless a machine was lost or
///    drained.
/// 3. No healthy process stays withdrawn for long.
class rollout_drill {
 public:
  rollout_drill(site& grid, ledger& history, administrator& admin) : grid_{grid}, ledger_{history}, admin_{admin} {}

  /// Call it on a healthy grid. It removes its application before it calls `then`.
  void start(std::function<void()> then);

 private:
  /// The versions of the service's processes, by machine and process id.
  using process_list = std::map<std::pair<node_index, std::int32_t>, version>;

  enum class operation : std::uint8_t { update, rollback, restore, broken_update, undone_update };
  struct round {
    int number{0};
    instant began_at{};
    process_list before{};
    version previous{0};
    version wanted{0};
    bool may_fail{false};  ///< then it may also end with `previous`, and with old processes
    bool may_be_empty{false};
    instant quiet_at{};  ///< when the last resume has taken effect
  };

  void begin_round(machine& master);
  void deploy(machine& master, operation kind);
  void undo();
  void restart(machine& master);
  void begin_rollouts(machine& master);
  void drain_all();
  void disturb();
  void cut_power(machine& victim);
  void watch();
  void watch_closely(const process_list& before);
  void check_continuity(const process_list& before, const process_list& after);
  void check_withdrawals();
  [[nodiscard]] bool is_settled(const machine* master) const;
  [[nodiscard]] IceGrid::ApplicationDescriptor descriptor_for(version release) const;
  [[nodiscard]] grid::registry::update_policy any_policy();
  [[nodiscard]] process_list processes() const;

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  administrator& admin_;
  std::function<void()> then_;
  std::vector<node_index> copies_;
  round round_;
  std::vector<grid::catalog::state> backups_;  ///< from the beginning of each round
  std::map<process_list::key_type, instant> withdrawn_since_;
  process_list last_seen_;
};

}  // namespace muster::sim::whole_grid
