#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include "muster/base/executor.hpp"
#include "muster/grid/registry/replica/replica_inspections.hpp"
#include "muster/grid/registry/services/prober.hpp"
#include "muster/grid/registry/state/published_state.hpp"

namespace muster::grid::registry {

/// Runs each health check on the right replica. A loopback address in a check refers to the machine of the replica that
/// received the registration. The master schedules such a check like any other, but delegates each run to that replica.
/// Use this class only on the strand.
class loopback_checks {
 public:
  using probe_done = std::function<void(services::probe_outcome)>;

  /// `runner` runs the health checks on this machine. It is null if this replica cannot run any.
  loopback_checks(executor& strand, state_source current, replica_inspections& inspections, prober* runner);

  /// Returns the value of a check's `origin` field that assigns the check to `replica`.
  [[nodiscard]] static catalog::check_origin origin_at(const replica_report& replica);

  /// Runs any probe, here or at the replica that its origin names. Calls `done` once, on any thread.
  void run(const services::probe& wanted, const probe_done& done);

 private:
  void run_at(const std::string& replica, const services::probe& wanted, const probe_done& done);
  void run_without(const std::string& replica, const services::probe& wanted, const probe_done& done);
  void run_for_master(const std::string& check_id, const node::protocol::inspection_done& done);
  void run_here(services::probe wanted, const probe_done& done);

  executor& strand_;
  const state_source current_;
  replica_inspections& inspections_;
  prober* prober_;
  std::map<std::string, instant> missed_since_;  ///< when each replica first failed to answer, by name
};

}  // namespace muster::grid::registry
