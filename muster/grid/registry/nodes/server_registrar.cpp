#include "muster/grid/registry/nodes/server_registrar.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "muster/grid/registry/nodes/node_fallback.hpp"
#include "muster/grid/registry/nodes/registrant.hpp"

namespace muster::grid::registry {
namespace {

// Returns a callback that translates the outcome of a request to a node, and passes it to `done`. If the node does not
// know the adapter or server, or is unreachable before the request is sent, `done` gets `unknown_id_failure`, as in Ice
// 3.7.
node_registry::request_done to_request_done(registration_done done, registration_failure unknown_id_failure) {
  return [done = std::move(done), unknown_id_failure](const deployment::request_outcome& outcome) {
    if (outcome) {
      done({});
      return;
    }
    const auto& [origin, cause] = outcome.error();
    auto failure = unknown_id_failure;
    if (origin == deployment::failure_origin::replica) {
      failure = registration_failure::unavailable;  // this replica is stopping or has too many requests
    } else if (cause.code == errc::outcome_unknown) {
      failure = registration_failure::outcome_unknown;
    } else if (cause.code == errc::already_exists && unknown_id_failure == registration_failure::adapter_unknown) {
      failure = registration_failure::adapter_active;
    }
    done(std::unexpected<registration_refusal>{{failure, cause.message}});
  };
}

}  // namespace

server_registrar::server_registrar(options settings, ports dependencies)
    : options_{std::move(settings)},
      strand_{dependencies.strand},
      driver_{dependencies.driver},
      current_{dependencies.current},
      nodes_{dependencies.nodes},
      peers_{dependencies.peers},
      log_{dependencies.log},
      audit_{dependencies.audit},
      machines_{dependencies.machines},
      propose_{std::move(dependencies.propose)} {}

void server_registrar::repeat_from_icegrid(catalog::change change, std::string adapter,
                                           replication_driver::change_done done) {
  const auto shared_done = std::make_shared<replication_driver::change_done>(std::move(done));
  const auto posted = strand_.try_post([this, change = std::move(change), adapter = std::move(adapter), shared_done] {
    seen_.contains(adapter) ? (*shared_done)(lineage::serial{}) : propose_(change, *shared_done);
  });
  if (!posted) (*shared_done)(fail(posted.error()));
}

template <typename Registration>
void server_registrar::register_or_forward(Registration registration, registration_done done) {
  auto shared_done = std::make_shared<registration_done>(std::move(done));
  auto posted = strand_.try_post([this, registration = std::move(registration), shared_done]() mutable {
    if (auto allowed = check_caller(registration); !allowed) return (*shared_done)(std::move(allowed));
    const bool is_master = driver_.replica().basic_status().role == replication::role::master;
    if (!is_master) {
      const auto& caller = registration.caller;
      const auto only_node = caller && is_machine(*caller, machines_) ? caller->name : "";
      *shared_done = with_node_fallback(registration, only_node, current_, nodes_, std::move(*shared_done));
    }
    if (pass_to_node(registration, *shared_done)) return;
    if (is_master) {
      register_on_master(std::move(registration), std::move(*shared_done));
      return;
    }
    if (auto allowed = may_forward(registration); !allowed) {
      (*shared_done)(std::move(allowed));
      return;
    }
    if (const auto master = driver_.replica().basic_status().master_peer) {
      peers_.forward(*master, std::move(registration), std::move(*shared_done));
      return;
    }
    const auto last_master = current_()->last_master_name;
    (*shared_done)(std::unexpected<registration_refusal>{
        {registration_failure::unavailable,
         fmt::format("only the master accepts registrations, and slave '{}' cannot reach a master{}",
                     options_.replica_name,
                     last_master.empty() ? "" : fmt::format("; the last master was '{}'", last_master))}});
  });
  if (!posted) {
    (*shared_done)(std::unexpected<registration_refusal>{{registration_failure::unavailable, posted.error().message}});
  }
}

registration_outcome server_registrar::may_forward(const adapter_registration& registration) const {
  // While this slave catches up, it may not know yet which adapters the applications describe. So it forwards the
  // registration of an unknown adapter even if dynamic registration is off, and the master decides.
  const bool is_up_to_date = driver_.replica().basic_status().phase == replication::phase::active;
  return may_register_id(driver_.machine().published(), registration.adapter_id,
                         options_.dynamic_registration || !is_up_to_date);
}

void server_registrar::register_adapter(adapter_registration registration, registration_done done) {
  auto log_and_answer = [this, id = registration.adapter_id, group = registration.replica_group_id,
                         is_removal = registration.proxy.is_null(),
                         done = std::move(done)](registration_outcome outcome) {
    // Log a refusal, except when a server that is being removed deregisters an adapter that the registry has already
    // forgotten.
    if (!outcome && !(is_removal && outcome.error().failure == registration_failure::adapter_unknown)) {
      log_refusal({id, group, /*proxy=*/{}}, outcome.error());
    }
    done(std::move(outcome));
  };
  register_or_forward(std::move(registration), std::move(log_and_answer));
}

void server_registrar::register_process(process_registration registration, registration_done done) {
  register_or_forward(std::move(registration), std::move(done));
}

registration_outcome server_registrar::check_caller(const adapter_registration& registration) const {
  const auto state = current_();
  const auto* adapter = state->client_view().state.find_deployed_adapter(registration.adapter_id);
  const auto* server = adapter != nullptr ? state->client_view().state.find_server(adapter->entry.server) : nullptr;
  if (!registration.caller || server == nullptr) return {};
  // Allow any caller to deregister while the server is moving to another node, because the call may come from its old
  // process. That is harmless: `pass_to_node` ignores such a deregistration.
  if (registration.proxy.is_null() && state->nodes.leaving_servers.find(server->id()) != nullptr) return {};
  return may_speak_for(*registration.caller, server->entry, registration.adapter_id, *state, machines_);
}

registration_outcome server_registrar::check_caller(const process_registration& registration) const {
  const auto state = current_();
  const auto* server = state->client_view().state.find_server(registration.server_id);
  if (!registration.caller || server == nullptr) return {};
  auto allowed = may_speak_for(*registration.caller, server->entry, /*adapter=*/{}, *state, machines_);
  if (!allowed) log_.write(event{severity::warning, "registration_refused"}.with("message", allowed.error().reason));
  return allowed;
}

bool server_registrar::pass_to_node(const adapter_registration& registration, registration_done& done) {
  const auto state = current_();
  const auto* deployed = state->view.state.find_deployed_adapter(registration.adapter_id);
  if (deployed == nullptr) {
    const auto* kept = state->client_view().state.find_deployed_adapter(registration.adapter_id);
    if (kept == nullptr) return false;
    // The node still runs this adapter's server, although the database lacks it. Pass an empty server id, which makes
    // the node find the server by the adapter's id.
    nodes_.send(kept->entry.node, node::protocol::register_adapter{"", registration.adapter_id, registration.proxy},
                to_request_done(std::move(done), registration_failure::adapter_unknown));
    return true;
  }
  const auto& adapter = deployed->entry;
  if (auto allowed = may_register_deployed(adapter, registration); !allowed) {
    done(std::move(allowed));
  } else if (registration.proxy.is_null() && state->nodes.leaving_servers.find(adapter.server) != nullptr) {
    // Ignore the deregistration. The server has moved to another node, and its old process deregisters as it stops;
    // that must not remove the new process's registration.
    done({});
  } else {
    nodes_.send(adapter.node, node::protocol::register_adapter{adapter.server, adapter.id, registration.proxy},
                to_request_done(std::move(done), registration_failure::adapter_unknown));
  }
  return true;
}

bool server_registrar::pass_to_node(const process_registration& registration, registration_done& done) {
  const auto state = current_();
  const auto* server = state->client_view().state.find_server(registration.server_id);
  if (server == nullptr) return false;
  nodes_.send(server->entry.node, node::protocol::register_process{registration.server_id, registration.process},
              to_request_done(std::move(done), registration_failure::server_unknown));
  return true;
}

void server_registrar::register_on_master(adapter_registration registration, registration_done done) {
  if (auto allowed = may_register(driver_.machine().staged(), registration, options_.dynamic_registration); !allowed) {
    return refuse_after_barrier(std::move(allowed).error(), std::move(done));
  }
  auto request = std::make_shared<const adapter_registration>(std::move(registration));
  if (options_.is_migrating) seen_.insert(request->adapter_id);
  catalog::change change;
  if (request->proxy.is_null()) {
    change = catalog::unset_adapter{request->adapter_id};
  } else {
    change = catalog::set_adapter{request->adapter_id, request->replica_group_id, request->proxy};
  }
  std::optional<audit_record> record;
  if (!driver_.is_no_op(change)) record = audit_record_of({.address = request->address}, change);
  driver_.propose(change, [this, request, record = std::move(record),
                           done = std::move(done)](result<lineage::serial> outcome) mutable {
    if (record) audit_.add(*std::move(record), outcome);
    if (outcome) {
      done({});
    } else {
      done(std::unexpected<registration_refusal>{to_refusal(outcome.error(), *request)});
    }
  });
}

void server_registrar::register_on_master(const process_registration& registration, const registration_done& done) {
  refuse_after_barrier({registration_failure::server_unknown,
                        fmt::format("no application describes server '{}'", registration.server_id)},
                       done);
}

void server_registrar::refuse_after_barrier(registration_refusal refusal, registration_done done) {
  driver_.barrier([refusal = std::move(refusal), done = std::move(done)](const result<lineage::serial>& confirmed) {
    done(std::unexpected{
        confirmed ? refusal : registration_refusal{registration_failure::unavailable, confirmed.error().message}});
  });
}

void server_registrar::log_refusal(const adapter_registration& registration, const registration_refusal& refusal) {
  log_.write(event{severity::warning, "registration_refused"}
                 .with("adapter", registration.adapter_id)
                 .with("replica_group", registration.replica_group_id)
                 .with("message", refusal.reason));
}

template <typename Registration>
void server_registrar::take_forwarded(replication::peer_id from, Registration registration, registration_done done) {
  strand_.post([this, from, registration = std::move(registration), done = std::move(done)]() mutable {
    if (!driver_.replica().is_active_slave(from)) {
      return done(std::unexpected<registration_refusal>{
          {registration_failure::unavailable,
           "the registration was rejected, because the replica that forwarded it "
           "is not an active slave, or the master has changed; try again later"}});
    }
    if (auto allowed = check_caller(registration); !allowed) return done(std::move(allowed));
    if (!pass_to_node(registration, done)) register_on_master(std::move(registration), std::move(done));
  });
}

void server_registrar::handle_forwarded(replication::peer_id from, adapter_registration registration,
                                        registration_done done) {
  take_forwarded(from, std::move(registration), std::move(done));
}

void server_registrar::handle_forwarded(replication::peer_id from, process_registration registration,
                                        registration_done done) {
  take_forwarded(from, std::move(registration), std::move(done));
}

}  // namespace muster::grid::registry
