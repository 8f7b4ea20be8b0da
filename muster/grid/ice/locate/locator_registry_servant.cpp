#include "muster/grid/ice/locate/locator_registry_servant.hpp"

#include "muster/grid/ice/locate/registration_exceptions.hpp"
#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/ice/trust/peer.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {

namespace {

using daemon::metrics::registration_kind;
using outcome_label = daemon::metrics::registration_outcome;

outcome_label outcome_of(registry::registration_failure failure) noexcept {
  return to_locator_exception(failure) ? outcome_label::refused : outcome_label::failed;
}

}  // namespace

void locator_registry_servant::ice_invokeAsync(std::pair<const Ice::Byte*, const Ice::Byte*> in,
                                               response_callback response, exception_callback error,
                                               const Ice::Current& current) {
  const byte_view params = muster::ice::to_view(in);
  if (current.operation == "setAdapterDirectProxy") {
    set_adapter(unwrap(locator::read_adapter_registration(params)), registration_kind::adapter, current,
                std::move(response), std::move(error));
    return;
  }
  if (current.operation == "setReplicatedAdapterDirectProxy") {
    set_adapter(unwrap(locator::read_replicated_adapter_registration(params)), registration_kind::replicated_adapter,
                current, std::move(response), std::move(error));
    return;
  }
  if (current.operation == "setServerProcessProxy") {
    // The parameters, a server's id and a proxy, are encoded like an adapter's registration.
    set_process(unwrap(locator::read_adapter_registration(params)), current, std::move(response), std::move(error));
    return;
  }
  bytes reply;
  if (!types_.answer(current.operation, params, reply)) throw_no_such_operation(current);
  response(/*ok=*/true, muster::ice::to_range(reply));
}

void locator_registry_servant::set_adapter(const locator::request<locator::adapter_registration>& request,
                                           registration_kind kind, const Ice::Current& current,
                                           response_callback response, exception_callback error) {
  registry::adapter_registration registration{std::string{request.params.adapter_id},
                                              std::string{request.params.replica_group_id}, request.params.proxy,
                                              muster::ice::remote_address(current.con), caller_of(current)};
  const bool is_removal = registration.proxy.is_null();
  auto done = make_reply_callback(request.version, kind, is_removal, std::move(response), std::move(error));
  if (logs_registrations_) done = with_logging(registration, std::move(done));
  runtime_.registrations().register_adapter(std::move(registration), std::move(done));
}

std::optional<registry::registrant> locator_registry_servant::caller_of(const Ice::Current& current) const {
  const bool is_other_user = is_from_other_user(current);
  if (!requires_roles_ && !is_other_user) return std::nullopt;
  auto peer = peer_of(current.con);
  return registry::registrant{std::move(peer.certificate.name), std::move(peer.address), is_other_user};
}

registry::registration_done locator_registry_servant::with_logging(const registry::adapter_registration& registration,
                                                                   registry::registration_done done) {
  return [this, id = registration.adapter_id, group = registration.replica_group_id,
          is_removal = registration.proxy.is_null(), done = std::move(done)](registry::registration_outcome outcome) {
    if (outcome) {
      log_.write(event{severity::info, is_removal ? "adapter_taken_back" : "adapter_registered"}
                     .with("adapter", id)
                     .with("replica_group", group));
    }
    done(std::move(outcome));
  };
}

void locator_registry_servant::set_process(const locator::request<locator::adapter_registration>& request,
                                           const Ice::Current& current, response_callback response,
                                           exception_callback error) {
  registry::process_registration registration{std::string{request.params.adapter_id}, request.params.proxy,
                                              caller_of(current)};
  runtime_.registrations().register_process(
      std::move(registration), make_reply_callback(request.version, registration_kind::server_process,
                                                   /*is_removal=*/false, std::move(response), std::move(error)));
}

registry::registration_done locator_registry_servant::make_reply_callback(locator::encoding version,
                                                                          registration_kind kind, bool is_removal,
                                                                          response_callback response,
                                                                          exception_callback error) {
  return [this, version, kind, is_removal, response = std::move(response),
          error = std::move(error)](const registry::registration_outcome& outcome) {
    auto& counters = metrics_.registrations[kind];
    if (outcome) {
      counters[is_removal ? outcome_label::removed : outcome_label::registered].add();
      response(/*ok=*/true, muster::ice::to_range(locator::void_reply(version)));
      return;
    }
    const auto& refusal = outcome.error();
    counters[outcome_of(refusal.failure)].add();
    if (const auto exception = to_locator_exception(refusal.failure)) {
      response(/*ok=*/false, muster::ice::to_range(locator::exception_reply(version, *exception)));
    } else {
      error(to_exception(refusal));
    }
  };
}

}  // namespace muster::grid::ice
