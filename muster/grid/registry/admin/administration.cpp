#include "muster/grid/registry/admin/administration.hpp"

#include <utility>

#include "muster/grid/registry/deploy/node_commands.hpp"

// The operations that change replicas, objects and adapters.
namespace muster::grid::registry {
namespace {

Ice::Identity identity_of(const catalog::encoded_proxy& proxy) { return catalog::to_identity(proxy.view().identity); }

replica_runtime::change_done with_object_errors(Ice::Identity id, administration::done answer) {
  return [id = std::move(id), answer = std::move(answer)](const result<lineage::serial>& outcome) {
    if (outcome) return answer({});
    admin_error refusal{.cause = outcome.error(), .object = id};
    if (refusal.cause.code == errc::already_exists) refusal.failure = admin_failure::object_exists;
    if (refusal.cause.code == errc::not_found) refusal.failure = admin_failure::object_unknown;
    answer(std::unexpected{std::move(refusal)});
  };
}

replica_runtime::change_done as_admin_outcome(administration::done answer) {
  return [answer = std::move(answer)](const result<lineage::serial>& outcome) {
    outcome ? answer({}) : answer(refuse(outcome.error()));
  };
}

}  // namespace

administration::administration(const daemon::registry_settings& settings, ports dependencies)
    : settings_{settings},
      ports_{std::move(dependencies)},
      changes_{std::make_shared<application_changes>(
          settings, application_changes::ports{ports_.runtime, ports_.log, ports_.wall_clock_ms, ports_.make_uuid})},
      rollouts_{std::make_shared<rollout_coordinator>(changes_)} {}

void administration::promote_replica(const requester& caller, const std::string& name, bool force, done answer) const {
  if (settings_.require_replica_certificate_name && std::ranges::count(settings_.master_names, name) == 0) {
    return answer(refuse({errc::conflict, fmt::format("the other replicas would not accept '{}' as their master; add "
                                                      "that name to Muster.Registry.MasterNames on each replica",
                                                      name)}));
  }
  // A replica with a revoked certificate must not be promoted. It would begin a later term without the other replicas.
  // Once it had a new certificate, that term would win, and its stale data would replace the grid's data.
  if (!force && ports_.runtime.trust().is_refused()) {
    return answer(refuse({errc::conflict,
                          "this replica cannot be promoted, because the other replicas reject its certificate as "
                          "revoked; give it a new certificate first"}));
  }
  ports_.runtime.roles().promote(
      name, force,
      as_admin_outcome(
          with_audit(ports_.runtime, {caller, "promote_replica", name, force ? "forced" : ""}, std::move(answer))));
}

void administration::pause_takeover(const requester& caller, bool pauses, done answer) const {
  ports_.runtime.roles().pause_takeover(
      pauses, as_admin_outcome(with_audit(
                  ports_.runtime, {caller, pauses ? "pause_takeover" : "resume_takeover", settings_.instance_name},
                  std::move(answer))));
}

void administration::forget_replica(const requester& caller, const std::string& name, done answer) const {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  ports_.runtime.roles().retire(
      name, [audited = with_audit(ports_.runtime, {caller, "forget_replica", name}, std::move(answer))](
                const result<void>& outcome) { outcome ? audited({}) : audited(refuse(outcome.error())); });
}

void administration::forget_agent(const requester& caller, const std::string& name, done answer) const {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  ports_.runtime.agents().retire(
      name, [audited = with_audit(ports_.runtime, {caller, "forget_agent", name}, std::move(answer))](
                const result<void>& outcome) { outcome ? audited({}) : audited(refuse(outcome.error())); });
}

result<void> administration::may_change_object(const Ice::Identity& id, std::string_view verb) const {
  if (auto allowed = may_change(); !allowed) return allowed;
  if (!ports_.runtime.current()->view.builtins->is_reserved(catalog::view_of(id))) return {};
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
  changes_->propose(caller, catalog::add_object{std::move(type), std::move(proxy)}, std::move(on_decided));
}

void administration::update_object(const requester& caller, catalog::encoded_proxy proxy, done answer) {
  if (const auto allowed = may_change_object(proxy, "updating"); !allowed) return answer(refuse(allowed.error()));
  auto on_decided = with_object_errors(identity_of(proxy), std::move(answer));
  changes_->propose(caller, catalog::update_object{std::move(proxy)}, std::move(on_decided));
}

void administration::remove_object(const requester& caller, const Ice::Identity& id, done answer) {
  if (const auto allowed = may_change_object(id, "removing"); !allowed) return answer(refuse(allowed.error()));
  changes_->propose(caller, catalog::remove_object{id}, with_object_errors(id, std::move(answer)));
}

void administration::remove_adapter(const requester& caller, const std::string& id, done answer) {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  changes_->propose(caller, catalog::remove_adapter{id}, [id, answer = std::move(answer)](const auto& outcome) {
    if (outcome) return answer({});
    const auto& cause = outcome.error();
    answer(cause.code == errc::not_found ? refuse(cause, admin_failure::adapter_unknown, id) : refuse(cause));
  });
}

}  // namespace muster::grid::registry
