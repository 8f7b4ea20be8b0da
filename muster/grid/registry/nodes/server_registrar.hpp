#pragma once

#include <set>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/replica/replication_driver.hpp"
#include "muster/grid/registry/replica/transport.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/registration.hpp"
#include "muster/grid/trust/machine_table.hpp"

namespace muster::grid::registry {

/// Handles servers' requests to register an adapter or an `Ice::Process` object. If the server is part of a deployed
/// application, the replica (master or slave) passes the registration to the server's node. The master handles all
/// other registrations, so a slave forwards them to it.
///
/// Any thread may call it. Each callback runs exactly once.
class server_registrar {
 public:
  struct options {
    std::string replica_name;
    bool dynamic_registration{false};
    bool is_migrating{false};  ///< a migration from IceGrid is in progress
  };

  struct ports {
    executor& strand;
    replication_driver& driver;
    state_source current;
    node_registry& nodes;
    transport& peers;
    event_log& log;
    audit_trail& audit;
    const trust::machine_table& machines;
    /// Proposes a change if `admit_change` allows it. Called on the strand.
    std::function<void(catalog::change, replication_driver::change_done)> propose;
  };

  server_registrar(options settings, ports dependencies);

  void register_adapter(adapter_registration registration, registration_done done);
  void register_process(process_registration registration, registration_done done);

  /// Handles a registration that a slave has forwarded. It is refused unless `from` is an active slave of this master.
  void handle_forwarded(replication::peer_id from, adapter_registration registration, registration_done done);
  void handle_forwarded(replication::peer_id from, process_registration registration, registration_done done);

  /// Proposes a change that was copied from IceGrid. Does nothing if `adapter` has registered or deregistered here
  /// during the migration, because that registration is newer.
  void repeat_from_icegrid(catalog::change change, std::string adapter, replication_driver::change_done done);

 private:
  /// Succeeds if a slave may forward this registration; otherwise returns the refusal. An adapter that is not part of
  /// an application needs `IceGrid.Registry.DynamicRegistration` on the slave as well as on the master.
  [[nodiscard]] registration_outcome may_forward(const adapter_registration& registration) const;
  [[nodiscard]] static registration_outcome may_forward(const process_registration& /*registration*/) { return {}; }
  /// Checks that the caller may change this registration. Always succeeds if the grid's certificates have no roles, or
  /// if no application deploys the adapter or server.
  [[nodiscard]] registration_outcome check_caller(const adapter_registration& registration) const;
  [[nodiscard]] registration_outcome check_caller(const process_registration& registration) const;
  /// Sends the registration to the server's node. Returns false, and does not use `done`, if the adapter or server is
  /// not part of a deployed application.
  [[nodiscard]] bool pass_to_node(const adapter_registration& registration, registration_done& done);
  [[nodiscard]] bool pass_to_node(const process_registration& registration, registration_done& done);
  void register_on_master(adapter_registration registration, registration_done done);
  void register_on_master(const process_registration& registration, const registration_done& done);
  template <typename Registration>
  void register_or_forward(Registration registration, registration_done done);
  /// Delivers a refusal that depends on this master's data, once `replica_runtime::barrier` shows that the data is
  /// current.
  void refuse_after_barrier(registration_refusal refusal, registration_done done);
  template <typename Registration>
  void take_forwarded(replication::peer_id from, Registration registration, registration_done done);
  void log_refusal(const adapter_registration& registration, const registration_refusal& refusal);

  options options_;
  executor& strand_;
  replication_driver& driver_;
  const state_source current_;
  node_registry& nodes_;
  transport& peers_;
  event_log& log_;
  audit_trail& audit_;
  const trust::machine_table& machines_;
  const decltype(ports::propose) propose_;
  std::set<std::string> seen_;
};

}  // namespace muster::grid::registry
