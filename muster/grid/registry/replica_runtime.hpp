#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/registry/clients/observer_registry.hpp"
#include "muster/grid/registry/clients/session_registry.hpp"
#include "muster/grid/registry/nodes/exit_recorder.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/nodes/server_registrar.hpp"
#include "muster/grid/registry/replica/publisher.hpp"
#include "muster/grid/registry/replica/replica_inspections.hpp"
#include "muster/grid/registry/replica/replica_metrics.hpp"
#include "muster/grid/registry/replica/replication_driver.hpp"
#include "muster/grid/registry/replica/role_commands.hpp"
#include "muster/grid/registry/replica/transport.hpp"
#include "muster/grid/registry/services/agent_registry.hpp"
#include "muster/grid/registry/services/instance_registry.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/registry/trust/revocation_tracker.hpp"
#include "muster/grid/services/problems/problem_selection.hpp"

namespace muster::grid::registry {

class allocations;

struct replica_runtime_options {
  std::string instance_name;
  replica_report own_report;  ///< this replica's report at the start; `replica_runtime::make` sets its name
  bool dynamic_registration{false};
  replication::options replication;  ///< `replica_runtime::make` sets its `report` from `own_report`
  session::session_options sessions;
  deployment::options nodes{};             ///< `replica_runtime::make` sets its `replica_name` to `replication.name`
  int replica_trace{0};                    ///< selects which messages between replicas are logged (see `trace_of`)
  std::size_t observer_queue_max{50'000};  ///< limits each observer's queue (see `deployment::observation::feed`)
  daemon::service_settings services{};
  std::vector<std::string> arbiter_endpoints{};  ///< the arbiter's URLs; agents' health checks must not call them
  bool accepts_deployments{true};
};

/// Tells the process that runs the replica when to admit clients and when to exit. The functions are called on the
/// strand and must not block.
class listener {
 public:
  listener() = default;
  listener(const listener&) = delete;
  listener& operator=(const listener&) = delete;
  virtual ~listener() = default;

  /// The replica has a database and has completed its start, so the process may open the client endpoints. Called once.
  virtual void on_serving() = 0;
  /// Called when the replica starts or stops waiting for the grid to be bootstrapped (see `basic_status`).
  /// While it waits, the other replicas must be able to reach it.
  virtual void on_awaits_bootstrap(bool /*awaits*/) {}
  /// The process must exit. If the replica was asked to shut down, `reason` is empty. Otherwise the replica cannot
  /// serve correctly any more, and `reason` says why and what to do.
  virtual void on_exit_required(std::string reason) = 0;
};

/// One replica of the registry. It runs all its components on one strand.
///
/// Any thread may read: `current()` returns an immutable state and never waits. Any thread may call `propose`.
/// Its callback runs exactly once, usually on the strand, and must not block.
class replica_runtime {
 public:
  struct ports {
    executor& strand;
    replication::store& store;
    transport& peers;
    diverged_tail_files& tails;  ///< saves the changes that this replica must drop because its master lacks them
    event_log& log;
    daemon::metrics::registry_metrics& metrics;
    registry::listener& listener;
    audit_sink audit{};  ///< empty: no audit trail
    /// Returns the wall-clock time, which is used for the timestamps of problems and health changes.
    std::function<std::int64_t()> wall_clock_ms{[] { return 0; }};
    registry::prober* prober{nullptr};
    /// Called on the strand when `published_state::services` has changed, or first becomes available.
    std::function<void()> on_services_changed{[] {}};
    /// Null if no arbiter is configured. Destroy the arbiter after the strand has stopped, and before the runtime.
    arbiter::port* arbiter{nullptr};
    state_store known_agents{};
    trust_ports trust{};
    /// Called on the strand when the replica has switched to another database, with the old id and the new id.
    std::function<void(uuid, uuid)> on_other_database{[](uuid, uuid) {}};
  };

  using change_done = replication_driver::change_done;

  /// Loads the store and builds the replica. This may take a while, so call it before the strand has work. Returns the
  /// errors of the store and of `replication::replica::make`.
  [[nodiscard]] static result<std::unique_ptr<replica_runtime>> make(replica_runtime_options options,
                                                                     const ports& dependencies, std::uint64_t seed);

  replica_runtime(const replica_runtime&) = delete;
  replica_runtime& operator=(const replica_runtime&) = delete;
  ~replica_runtime();

  /// Starts the replica. Call it once, from any thread.
  void start();
  /// Shuts down cleanly: closes the sessions of slaves, nodes, clients and administrators, and answers all
  /// waiting callers. Then it calls `done` on the strand. Afterwards the runtime only answers reads.
  void stop(std::function<void()> done);

  /// The published state. Never null.
  [[nodiscard]] std::shared_ptr<const published_state> current() const noexcept { return publisher_.current(); }

  /// Proposes a change. Once it is durable here and visible on every active replica, `done` gets its serial number.
  /// Errors: those of `catalog::apply`, `not_master` (names the master), `unavailable`, `limit_exceeded`,
  /// `storage_full`, `outcome_unknown`, and `incompatible` if a known replica would not understand the change.
  void propose(catalog::change change, change_done done);
  /// Confirms that the state which was read before this call was not stale. Succeeds once every earlier proposal is
  /// acknowledged or refused, and this replica has since verified that it is still the master. Wait for it before
  /// giving an answer that is based on `current()`, such as "there is nothing to remove". Fails like `propose`.
  void barrier(change_done done);

  [[nodiscard]] executor& strand() const noexcept { return strand_; }
  [[nodiscard]] registry::publisher& publisher() noexcept { return publisher_; }
  [[nodiscard]] replication_driver& driver() noexcept { return driver_; }
  [[nodiscard]] registry::on_demand_starter& on_demand_starter() noexcept { return starter_; }
  [[nodiscard]] session_registry& sessions() noexcept { return sessions_; }
  [[nodiscard]] allocations& allocation_service() noexcept { return *allocations_; }
  [[nodiscard]] server_registrar& registrations() noexcept { return registrar_; }
  [[nodiscard]] revocation_tracker& trust() noexcept { return trust_; }
  [[nodiscard]] role_commands& roles() noexcept { return roles_; }
  [[nodiscard]] node_registry& nodes() noexcept { return nodes_; }
  [[nodiscard]] instance_registry& instances() noexcept { return instances_; }
  [[nodiscard]] agent_registry& agents() noexcept { return agents_; }
  /// Routes administrators' requests to call a replica's admin facet or to read one of its files.
  [[nodiscard]] replica_inspections& inspections() noexcept { return inspections_; }
  [[nodiscard]] observer_registry& observers() noexcept { return observers_; }
  [[nodiscard]] audit_trail& audit() noexcept { return audit_; }

  /// Passes a copy of the replication core's status to `done`, for administrators.
  void describe(std::function<void(replication::status)> done);

  /// The only way to change this replica's report. If `edit` changes it, the report is published and sent to the other
  /// replicas. Call it on the strand.
  void edit_report(const std::function<void(replica_report&)>& edit);
  /// Reports this replica's version, and its disk and certificate warnings.
  void set_condition(node::protocol::daemon_condition condition);
  /// Runs `use` on the strand, so that the transport can learn which peer is the master or an active slave.
  void with_replica(std::function<void(const replication::replica&)> use);

 private:
  /// The progress of the start-up. The stage is `serving` once `listener::on_serving` has been called.
  enum class stage : std::uint8_t { starting_empty, starting_with_database, serving };

  replica_runtime(const replica_runtime_options& options, const ports& dependencies, std::uint64_t seed);

  result<void> load(const replication::options& options);
  /// Runs after each batch of the strand's tasks. Lets the components handle deadlines and perform their effects.
  void turn();
  /// Admits new observers and starts sending them the queued changes.
  void serve_observers();

  void propose_here(catalog::change change, change_done done);
  void follow_services();
  /// Sets the fields of the report that follow from the state of this runtime's parts.
  void describe_parts(replica_report& report, instant now);
  [[nodiscard]] bool do_replicas_run(release needed);
  void follow_role();
  void publish_batch();
  void handle_event(const replication::event& core_event);

  std::string name_;
  executor& strand_;
  transport& peers_;
  listener& listener_;
  std::function<void()> on_services_changed_;
  std::function<void(uuid, uuid)> on_other_database_;

  audit_trail audit_;
  exit_recorder exits_;
  observer_registry observers_;
  replica_metrics metrics_;
  replication_driver driver_;
  replica_inspections inspections_{name_, strand_, driver_, peers_};
  registry::publisher publisher_;
  const state_source current_{[this] { return current(); }};
  node_registry nodes_;
  session_registry sessions_;
  std::unique_ptr<allocations> allocations_;
  instance_registry instances_;
  registry::on_demand_starter starter_;
  agent_registry agents_;
  revocation_tracker trust_;
  server_registrar registrar_;
  role_commands roles_;
  services::problems::problem_selection reported_problems_;
  bool accepts_deployments_;
  std::uint64_t announced_index_{0};  ///< the service view's version at the last `on_services_changed_`

  uuid served_database_;
  stage stage_{stage::starting_empty};
  bool awaits_bootstrap_{false};
  bool is_stopped_{false};
};

}  // namespace muster::grid::registry
