#pragma once

#include <vector>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Steals certificates. The administrator revokes each, and gives its machine a new one some time later. The thief
/// keeps calling all replicas, and it promises that:
///
/// 1. A replica that has confirmed a revocation never lets the thief in again, unless it has lost that disk.
/// 2. No replica takes a revocation from an agent.
/// 3. In the end no replica lets the thief in, unless all disks that had the revocation are lost.
class theft {
 public:
  theft(site& grid, administrator& admin) : grid_{grid}, admin_{admin} {}

  /// Steals until `end`, if the grid has roles.
  void start(instant end);
  /// Empty if each machine has a valid certificate, and the thief is locked out.
  [[nodiscard]] std::string find_illness() const;

 private:
  struct loot {
    grid::trust::credential certificate;
    std::array<instant, server_count> admitted_at{};
    std::array<network::socket_pointer, server_count> calls{};
  };

  void steal(machine& victim);
  void renew(machine& victim);
  void keep_calling();
  void call(loot& stolen, machine& server);

  site& grid_;
  run_state& run_{grid_.run};
  administrator& admin_;
  std::deque<loot> loot_;
};

}  // namespace muster::sim::whole_grid
