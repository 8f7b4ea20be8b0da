#include "muster/grid/registry/administration.hpp"

#include <utility>
#include <variant>

// The checks and the logging that all changes share, and the operations that change objects and adapters.
namespace muster::registry {
namespace {

bool is_traced(const config::trace_settings& trace, const catalog::change& change) {
  if (std::holds_alternative<catalog::add_object>(change) || std::holds_alternative<catalog::update_object>(change) ||
      std::holds_alternative<catalog::remove_object>(change)) {
    return trace.object > 0;
  }
  return std::holds_alternative<catalog::remove_adapter>(change) ? trace.adapter > 0 : trace.application > 0;
}

std::string describe_master(const published_state& state) {
  if (!state.master_name.empty()) return fmt::format("the master is replica '{}'", state.master_name);
  if (state.last_master_name.empty()) return "it does not know of a master";
  return fmt::format("the master, last known as replica '{}', cannot be reached now", state.last_master_name);
}

Ice::Identity identity_of(const catalog::encoded_proxy& proxy) { return catalog::to_identity(proxy.view().identity); }

service::change_done with_object_errors(Ice::Identity id, administration::done answer) {
  return [id = std::move(id), answer = std::move(answer)](const result<replication::serial>& outcome) {
    if (outcome) return answer({});
    admin_error refusal{.cause = outcome.error(), .object = id};
    if (refusal.cause.code == errc::already_exists) refusal.failure = admin_failure::object_exists;
    if (refusal.cause.code == errc::not_found) refusal.failure = admin_failure::object_unknown;
    answer(tl::unexpected{std::move(refusal)});
  };
}

service::change_done as_admin_outcome(administration::done answer) {
  return [answer = std::move(answer)](const result<replication::serial>& outcome) {
    outcome ? answer({}) : answer(refuse(outcome.error()));
  };
}

}  // namespace

administration::administration(const config::registry_settings& settings, ports dependencies)
    : settings_{settings}, ports_{std::move(dependencies)} {}

result<void> administration::may_change() const {
  const auto state = ports_.service.current();
  if (state->accepts_changes) return {};
  const auto reason = state->role == replication::role::master
                          ? fmt::format("accepts no changes{}{}", state->trouble.empty() ? "" : ", ", state->trouble)
                          : fmt::format("is a slave, and {}", describe_master(*state));
  return fail(errc::not_master, "this operation is not allowed on a slave or read-only master registry: '{}' {}",
              settings_.replica_name, reason);
}

void administration::propose(const requester& caller, catalog::change change, service::change_done answer) {
  auto description = is_traced(settings_.trace, change) ? catalog::describe(change) : std::string{};
  auto entry = audit_record_of(caller, change);
  if (const auto* undo = std::get_if<catalog::remove_rollout>(&change)) {
    const auto state = ports_.service.current();
    const auto* application = state->view.state.find_application(undo->application);
    if (application != nullptr && application->rollout) {
      entry.detail = problems::without_secrets(application->rollout->failure);
    }
  }
  auto log_and_answer = [&log = ports_.log, &audit = ports_.service.audit(), record = std::move(entry),
                         description = std::move(description),
                         answer = std::move(answer)](const result<replication::serial>& outcome) mutable {
    if (outcome && !description.empty()) {
      log.write(event{severity::info, "changed"}.with("user", record.caller.user).with("change", description));
    }
    audit.add(std::move(record), outcome);
    answer(outcome);
  };
  ports_.service.propose(std::move(change), std::move(log_and_answer));
}

void administration::promote_replica(const requester& caller, const std::string& name, bool force, done answer) const {
  if (settings_.require_replica_certificate_name && std::ranges::count(settings_.master_names, name) == 0) {
    return answer(refuse({errc::conflict, fmt::format("the other replicas would not accept '{}' as their master; add "
                                                      "that name to Muster.Registry.MasterNames on each replica",
                                                      name)}));
  }
  // A replica with a revoked certificate must not be promoted. It would begin a later term without the other replicas.
  // Once it had a new certificate, that term would win, and its stale data would replace the grid's data.
  if (!force && ports_.service.trust().is_refused()) {
    return answer(refuse({errc::conflict,
                          "this replica cannot be promoted, because the other replicas reject its certificate as "
                          "revoked; give it a new certificate first"}));
  }
  ports_.service.roles().promote(
      name, force,
      as_admin_outcome(with_audit({caller, "promote_replica", name, force ? "forced" : ""}, std::move(answer))));
}

void administration::pause_takeover(const requester& caller, bool pauses, done answer) const {
  ports_.service.roles().pause_takeover(
      pauses,
      as_admin_outcome(with_audit({caller, pauses ? "pause_takeover" : "resume_takeover", settings_.instance_name},
                                  std::move(answer))));
}

void administration::forget_replica(const requester& caller, const std::string& name, done answer) const {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  ports_.service.roles().retire(
      name, [audited = with_audit({caller, "forget_replica", name}, std::move(answer))](const result<void>& outcome) {
        outcome ? audited({}) : audited(refuse(outcome.error()));
      });
}

void administration::forget_agent(const requester& caller, const std::string& name, done answer) const {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  ports_.service.retire_agent(
      name, [audited = with_audit({caller, "forget_agent", name}, std::move(answer))](const result<void>& outcome) {
        outcome ? audited({}) : audited(refuse(outcome.error()));
      });
}

administration::done administration::with_audit(audit_record record, done answer) const {
  return [&audit = ports_.service.audit(), record = std::move(record),
          answer = std::move(answer)](const admin_result<void>& outcome) {
    outcome ? audit.add(record) : audit.add(record, fail(outcome.error().cause));
    answer(outcome);
  };
}

result<void> administration::may_change_object(const Ice::Identity& id, std::string_view verb) const {
  if (auto allowed = may_change(); !allowed) return allowed;
  if (!ports_.service.current()->view.builtins->is_reserved(catalog::view_of(id))) return {};
  return fail(errc::invalid_argument,
              "{} object `{}' is not allowed:\nobjects with identity category `{}' are managed by IceGrid", verb,
              catalog::to_text(catalog::view_of(id)), id.category);
}

result<void> administration::may_change_object(const catalog::encoded_proxy& proxy, std::string_view verb) const {
  if (!proxy.is_null()) return may_change_object(identity_of(proxy), verb);
  if (auto allowed = may_change(); !allowed) return allowed;
  return fail(errc::invalid_argument, "proxy is null");
}

result<void> administration::may_add_object(const catalog::encoded_proxy& proxy) const {
  return may_change_object(proxy, "adding");
}

void administration::add_object(const requester& caller, catalog::encoded_proxy proxy, std::string type, done answer) {
  if (const auto allowed = may_add_object(proxy); !allowed) return answer(refuse(allowed.error()));
  auto on_decided = with_object_errors(identity_of(proxy), std::move(answer));
  propose(caller, catalog::add_object{std::move(type), std::move(proxy)}, std::move(on_decided));
}

void administration::update_object(const requester& caller, catalog::encoded_proxy proxy, done answer) {
  if (const auto allowed = may_change_object(proxy, "updating"); !allowed) return answer(refuse(allowed.error()));
  auto on_decided = with_object_errors(identity_of(proxy), std::move(answer));
  propose(caller, catalog::update_object{std::move(proxy)}, std::move(on_decided));
}

void administration::remove_object(const requester& caller, const Ice::Identity& id, done answer) {
  if (const auto allowed = may_change_object(id, "removing"); !allowed) return answer(refuse(allowed.error()));
  propose(caller, catalog::remove_object{id}, with_object_errors(id, std::move(answer)));
}

void administration::remove_adapter(const requester& caller, const std::string& id, done answer) {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  propose(caller, catalog::remove_adapter{id}, [id, answer = std::move(answer)](const auto& outcome) {
    if (outcome) return answer({});
    const auto& cause = outcome.error();
    answer(cause.code == errc::not_found ? refuse(cause, admin_failure::adapter_unknown, id) : refuse(cause));
  });
}

}  // namespace muster::registry
