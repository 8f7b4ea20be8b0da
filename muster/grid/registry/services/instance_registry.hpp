#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include "muster/base/executor.hpp"
#include "muster/base/release.hpp"
#include "muster/grid/registry/replica/replication_driver.hpp"
#include "muster/grid/registry/services/loopback_checks.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/services/monitor.hpp"

namespace muster::grid::registry {

/// Validates and proposes changes of registered instances, and drives the `services::monitor`, which tracks their
/// health. Any thread may call `edit` and `with_latest_outputs`; call the other functions only on the strand.
class instance_registry {
 public:
  struct ports {
    executor& strand;
    state_source current;
    audit_trail& audit;
    registry::prober* prober;  ///< if null, only TTL checks work
    std::function<void(const catalog::change&, replication_driver::change_done)> propose;
    std::function<void(replication_driver::change_done)> barrier;
    std::function<std::int64_t()> wall_clock_ms;
    replica_inspections& inspections;
    std::function<bool(release)> do_replicas_run;
  };
  using edit_done = std::function<void(const result<void>&)>;

  instance_registry(daemon::service_settings settings, ports dependencies)
      : settings_{std::move(settings)}, ports_{std::move(dependencies)} {}

  /// Validates an edit, adds the caller's address to it, and proposes it. Fails with `permission_denied` if the edit
  /// has a check that the master may not run, and with the errors of `replica_runtime::propose` and
  /// `services::claims::check`. A TTL renewal succeeds even on a replica that accepts no changes.
  void edit(const requester& caller, catalog::service_edit wanted, const edit_done& done);

  /// Returns the instance with the outputs that this master has not stored yet, and with the reason that they give.
  [[nodiscard]] services::instance with_latest_outputs(services::instance one) const;

  /// Handles the monitor's timers. In each turn of the strand, call it before the database commit, and call
  /// `follow_state` after the commit.
  void tick(instant now);
  void follow_state();
  [[nodiscard]] const services::monitor& monitor() const noexcept { return monitor_; }

 private:
  [[nodiscard]] result<void> admit(const requester& caller, catalog::service_edit& wanted) const;
  [[nodiscard]] result<void> admit(const requester& caller, catalog::check_definition& check) const;
  [[nodiscard]] result<void> admit_external(catalog::service_edit& wanted) const;
  void propose(const requester& caller, services::proposal proposed, edit_done done);
  /// Passes `answer` to `done` once a replication barrier confirms that the data from which it was computed is
  /// acknowledged and current. Otherwise `done` gets the barrier's error.
  void answer_after_barrier(result<void> answer, const edit_done& done) const;
  [[nodiscard]] bool is_unsure_about(const catalog::service_edit& edit) const;
  void perform_effects();
  void publish_outputs();

  const daemon::service_settings settings_;
  const ports ports_;
  services::monitor monitor_{settings_};
  loopback_checks checks_{ports_.strand, ports_.current, ports_.inspections, ports_.prober};
  std::atomic<std::shared_ptr<const services::unstored_results>> unstored_{
      std::make_shared<const services::unstored_results>()};
  std::set<std::string> unsure_;  ///< the instances with a change that is stored here, but perhaps not acknowledged
};

}  // namespace muster::grid::registry
