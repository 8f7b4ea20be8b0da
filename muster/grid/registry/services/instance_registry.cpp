#include "muster/grid/registry/services/instance_registry.hpp"

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/services/edits.hpp"
#include "muster/grid/services/sources.hpp"

namespace muster::grid::registry {
namespace {

/// Returns the address at which other machines reach the caller. A caller on loopback runs on the master's machine, so
/// it gets the master's published address.
std::string public_address_of(const requester& caller, const replica_report& master) {
  auto host = caller.host();
  if (host != "127.0.0.1" && host != "::1") return host.substr(0, host.find('%'));
  for (const auto& endpoint : ip_endpoints_of(master.published.client.view())) {
    const auto address = config::parse_ip_address(endpoint.host);
    if (!address || !address->is_loopback()) return address ? to_text(*address) : std::string{endpoint.host};
  }
  return host;
}

}  // namespace

void instance_registry::edit(const requester& caller, catalog::service_edit wanted, const edit_done& done) {
  const auto posted = ports_.strand.try_post([this, caller, wanted = std::move(wanted), done]() mutable {
    if (const auto admitted = admit(caller, wanted); !admitted) {
      const bool rests_on_state = admitted.error().code == errc::not_found || admitted.error().code == errc::conflict;
      return rests_on_state ? answer_after_barrier(admitted, done) : done(admitted);
    }
    const bool is_unsure = is_unsure_about(wanted);
    auto proposed = monitor_.handle_request(std::move(wanted), ports_.strand.now());
    publish_outputs();
    if (proposed) return propose(caller, *std::move(proposed), done);
    is_unsure ? answer_after_barrier({}, done) : done({});
  });
  if (!posted) done(posted);
}

void instance_registry::answer_after_barrier(result<void> answer, const edit_done& done) const {
  ports_.barrier([answer = std::move(answer), done](const result<lineage::serial>& confirmed) {
    done(confirmed ? answer : fail(confirmed.error()));
  });
}

bool instance_registry::is_unsure_about(const catalog::service_edit& edit) const {
  const auto* report = std::get_if<catalog::report_check>(&edit);
  if (report == nullptr || unsure_.empty()) return false;
  const auto state = ports_.current();
  return unsure_.contains(state->view.state.services().find_owner_of_check(report->id)->instance.id);
}

result<void> instance_registry::admit(const requester& caller, catalog::service_edit& wanted) const {
  for (const auto* check : services::checks_in(wanted)) {
    if (check->at_agent == catalog::agent_only_fields{}) continue;
    return fail(
        errc::invalid_argument,
        "only an agent runs a check with TLSServerName or TCPUseTLS; register it at an agent, not at a replica");
  }
  if (auto* added = std::get_if<catalog::put_check>(&wanted)) return admit(caller, added->check.definition);
  if (is_external(wanted)) return admit_external(wanted);
  auto* registered = std::get_if<catalog::register_instance>(&wanted);
  if (registered == nullptr) return services::check_report(ports_.current()->view.state, wanted);
  auto& record = registered->wanted;
  if (caller.is_proxied && record.instance.address.empty()) {
    return fail(errc::invalid_argument,
                "an HTTP proxy hides the caller's address, so the registration must include the instance's address");
  }
  record.caller = public_address_of(caller, *ports_.current()->own_report);
  if (auto valid = check_rules(record); !valid) return valid;
  // Reject a name that a deployed application uses. If a deployment takes the name between this check and the commit,
  // no harm is done: lookups then leave the registered instance out.
  if (auto is_free = ports_.current()->services.claims.check(record); !is_free) return is_free;
  for (auto& check : record.checks) {
    if (auto admitted = admit(caller, check.definition); !admitted) return admitted;
  }
  return {};
}

result<void> instance_registry::admit_external(catalog::service_edit& wanted) const {
  const auto state = ports_.current();
  if (auto* added = std::get_if<catalog::register_external>(&wanted)) {
    if (!added->instance) return {};
    added->instance->caller = added->host.address;
    return state->services.claims.check(*added->instance);
  }
  const auto removed = std::get<catalog::deregister_external>(wanted);
  const auto& stored = state->view.state.services();
  if (stored.external_hosts.get(removed.host) != nullptr) return {};
  // Check whether the request means an instance that was registered directly at the registry. Consul's clients see such
  // an instance's address as its node name, so compare `removed.host` with the address.
  if (const auto* record = stored.find_instance(removed.instance);
      record != nullptr && record->address() == removed.host) {
    wanted = catalog::deregister_instance{removed.instance};
  } else if (state->services.find_host(removed.host) != nullptr) {
    return fail(errc::conflict,
                "node '{}' belongs to its agent; deregister at that agent, or wait: an agent that does not respond is "
                "removed after Muster.Registry.Agents.RemoveAfter",
                removed.host);
  }
  return {};
}

result<void> instance_registry::admit(const requester& caller, catalog::check_definition& check) const {
  const auto target = target_of(check);
  if (!target) return {};
  if (ports_.prober == nullptr) {
    return fail(errc::unsupported, "this replica cannot run HTTP, TCP or gRPC checks; use a TTL check");
  }
  const auto own = ports_.prober->own_machine();
  // Validate the target now only if it is an IP address. A host name's addresses are validated each time the health
  // check runs.
  const auto address = config::parse_ip_address(target->host);
  const auto state = ports_.current();
  check.origin = services::origin_of(caller.is_proxied ? "" : caller.host(), *own);
  const auto* receiver = state->replicas->find(caller.replica);
  if (receiver == nullptr && !check.origin.machine.empty()) receiver = state->own_report.get();
  if (receiver != nullptr && address && address->is_loopback()) {
    check.origin = loopback_checks::origin_at(*receiver);
    return services::may_call(*address, services::origin_of("127.0.0.1", *own), *own, settings_);
  }
  if (!check.origin.machine.empty()) {
    // Store the caller's public address, so that a later master on another machine still recognises the caller's
    // machine.
    check.origin.address =
        address && own->has(*address) ? target->host : public_address_of(caller, *ports_.current()->own_report);
  }
  return address ? services::may_call(*address, check.origin, *own, settings_) : result<void>{};
}

void instance_registry::propose(const requester& caller, services::proposal proposed, edit_done done) {
  const catalog::change change = catalog::change_services{ports_.wall_clock_ms(), proposed.edit};
  const bool sets_output = std::holds_alternative<catalog::set_check_output>(proposed.edit);
  if (sets_output && !ports_.do_replicas_run({0, 10})) {
    return monitor_.handle_outcome(proposed, /*has_succeeded=*/false, ports_.strand.now());
  }
  const bool is_update = !sets_output && !changes_nothing(ports_.current()->view.state, change);
  ports_.propose(change, [this, is_update, record = audit_record_of(caller, change), proposed = std::move(proposed),
                          done = std::move(done)](const result<lineage::serial>& outcome) {
    monitor_.handle_outcome(proposed, outcome.has_value(), ports_.strand.now());
    if (outcome) unsure_.clear();  // changes are acknowledged in order, so all earlier ones are too
    if (!outcome && outcome.error().code == errc::outcome_unknown) unsure_.insert(proposed.subject);
    if (is_update) ports_.audit.add(record, outcome);
    if (done) done(outcome ? result<void>{} : fail(outcome.error()));
  });
}

void instance_registry::tick(instant now) {
  monitor_.handle_tick(now);
  perform_effects();
}

void instance_registry::follow_state() {
  const auto state = ports_.current();
  monitor_.handle_state(state->view.state, state->accepts_changes, ports_.strand.now());
  publish_outputs();
}

void instance_registry::publish_outputs() {
  if (unstored_.load()->is_same_as(monitor_.unstored())) return;
  unstored_ = std::make_shared<const services::unstored_results>(monitor_.unstored());
}

services::instance instance_registry::with_latest_outputs(services::instance one) const {
  const auto unstored = unstored_.load();
  if (unstored->empty() || one.source != services::source::registered || one.host) return one;
  const auto record = std::make_shared<catalog::registration>(*one.record);
  for (auto& [check, last] : record->checks) {
    if (const auto* latest = unstored->get(check.id); latest != nullptr && latest->status == last.status) {
      last = *latest;
    }
  }
  one.record = record;
  one.verdict = services::instance_of(record).verdict;
  return one;
}

void instance_registry::perform_effects() {
  auto effects = monitor_.poll_ready();
  for (auto& proposed : effects.proposals) propose(/*caller=*/{}, std::move(proposed), /*done=*/{});
  if (ports_.prober == nullptr) return;
  for (const auto& wanted : effects.probes) {
    checks_.run(wanted, [this, &strand = ports_.strand, wanted](services::probe_outcome outcome) {
      strand.post([this, wanted, outcome = std::move(outcome)] {
        monitor_.handle_probe(wanted, outcome, ports_.strand.now());
        perform_effects();
      });
    });
  }
}

}  // namespace muster::grid::registry
