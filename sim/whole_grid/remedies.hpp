#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Reads the problems that the replicas show, and has the `administrator` do what they say. It does nothing that no
/// problem asks for, and waits a while first, because most problems end by themselves. It touches no role
/// and no database unless the guarantees call for a decision (decisions.hpp).
class remedies {
 public:
  remedies(site& grid, ledger& history, administrator& admin) : grid_{grid}, ledger_{history}, admin_{admin} {}

  void start();
  /// Why the guarantees call for a decision; empty if they do not.
  [[nodiscard]] std::string_view decision() const noexcept { return decision_; }

 private:
  /// Ends what the administrator has begun: stops, drains and pauses.
  void finish_own_work();
  void look_for_decision();
  /// Without a reason for a decision, the grid gets some more time, and then the run fails.
  [[nodiscard]] bool may_decide(std::string_view advice);
  /// For a replica named `Master` that is refused at its start, or has stepped down for another of that name.
  bool rename_former_master(const machine* master);
  void find_a_master();
  /// Returns whether it has done anything.
  bool follow(const grid::services::problems::problem& shown, machine& reporter, machine* master);
  bool mend_replica(machine& replica, std::string_view advice, machine* master);
  /// Deploys the applications again that the master has otherwise than the machine.
  void deploy_again(machine& master, const machine& one);

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  administrator& admin_;
  instant quiet_until_{};
  std::uint64_t failed_promotions_{0};
  const machine* latest_master_{nullptr};  ///< when the faults have ended
  std::string_view decision_;
  instant heals_by_{};
  std::string last_refusal_;
};

}  // namespace muster::sim::whole_grid
