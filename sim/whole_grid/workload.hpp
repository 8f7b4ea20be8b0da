#pragma once

#include <string>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Gives the `administrator` random things to do, whether or not the grid is in a state for them.
class workload {
 public:
  workload(site& grid, ledger& history, administrator& admin) : grid_{grid}, ledger_{history}, admin_{admin} {}

  /// Goes on until `end`.
  void start(instant end);
  /// Deploys, updates, scales or removes an application, if a replica takes itself for the master.
  void change_application();

 private:
  void drain_or_resume();
  void bootstrap_by_mistake();
  void promote();
  void begin_procedure();

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  administrator& admin_;
  const bool is_bold_{run_.random.chance(1, 2) && !run_.is_ordinary};  ///< it forces, restores and imports
};

}  // namespace muster::sim::whole_grid
