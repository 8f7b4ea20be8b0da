#pragma once

#include <set>
#include <string>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Several operators update, scale, restart and roll back one application of `muster run`, without waiting for each
/// other. One who scales or rolls back has read the application seconds earlier, at any replica. It promises that:
///
/// 1. Scaling makes no version, so it never undoes an update. A rollback never changes the copies.
/// 2. Each version that a replica keeps has the program that its operator has deployed, and they are at most ten.
/// 3. In the end all replicas have the same versions, and no unfinished rollout.
///
/// The `ledger` promises nothing for these programs, because here a program returns to a version that it has had.
class releases {
 public:
  releases(site& grid, ledger& history, administrator& admin) : grid_{grid}, ledger_{history}, admin_{admin} {}

  /// Goes on until `end`, if the seed has releases. Afterwards it mends what the faults have left of the application.
  void start(instant end);
  /// Empty if all replicas have the same versions.
  [[nodiscard]] std::string find_illness() const;

 private:
  void act(instant end);
  void update(machine& master, std::set<node_index> copies, const grid::registry::update_policy& policy);
  /// Sends the descriptor to whichever replica is the master some time later, unless the application has changed.
  void write_back(const grid::catalog::application& read, IceGrid::ApplicationDescriptor wanted,
                  const std::string& user);
  void check_versions(const machine& server);
  void mend();
  [[nodiscard]] grid::registry::update_policy any_policy();

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  administrator& admin_;
};

}  // namespace muster::sim::whole_grid
