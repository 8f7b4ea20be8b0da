#pragma once

#include <functional>
#include <vector>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Strikes machines, links and disks. Each seed has only some kinds of fault, so that rare combinations occur.
class fault_injector {
 public:
  fault_injector(site& grid, ledger& history, const administrator& admin);

  /// Goes on until `end`. Then it boots all machines but the retired ones, and repairs disks and links.
  void start(instant end);

 private:
  using fault = void (fault_injector::*)();

  void cut_power_of_one() { cut_power(grid_.any_agent()); }
  void cut_power_of_server() { cut_power(grid_.any_server()); }
  void cut_power_of_all();
  void retire_machine();
  void replace_machine();
  void kill_daemon() { grid_.any_agent().kill(); }
  void crash_program();
  void cut_link();
  void isolate_machine();
  void cut_arbiter();
  void break_disk();
  void damage_file();
  /// Wipes, damages, restores or rolls back a server's database.
  void spoil_database();
  void start_copy_on_spare();

  void cut_power(machine& one);
  /// Calls `undo` after a while, unless the faults have ended.
  void later(std::function<void()> undo);
  void repair_all();

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  const administrator& admin_;
  std::vector<fault> kinds_;
  const duration mean_interval_{seconds{4 + run_.random.below(12)}};
  instant end_{};
};

}  // namespace muster::sim::whole_grid
