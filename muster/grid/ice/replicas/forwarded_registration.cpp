#include "muster/grid/ice/replicas/forwarded_registration.hpp"

#include <string>
#include <utility>

#include <Muster/Replica.h>
#include <fmt/format.h>

namespace muster::grid::ice {
namespace {

Muster::RegistrationFailure to_slice_failure(registry::registration_failure failure) {
  switch (failure) {
    case registry::registration_failure::adapter_unknown: return Muster::RegistrationFailure::AdapterUnknown;
    case registry::registration_failure::adapter_active: return Muster::RegistrationFailure::AdapterActive;
    case registry::registration_failure::replica_group_invalid: return Muster::RegistrationFailure::ReplicaGroupInvalid;
    case registry::registration_failure::server_unknown: return Muster::RegistrationFailure::ServerUnknown;
    case registry::registration_failure::unavailable: return Muster::RegistrationFailure::MasterUnavailable;
    case registry::registration_failure::outcome_unknown: return Muster::RegistrationFailure::OutcomeUnknown;
  }
  return Muster::RegistrationFailure::OutcomeUnknown;
}

registry::registration_failure to_failure(Muster::RegistrationFailure failure) {
  switch (failure) {
    case Muster::RegistrationFailure::AdapterUnknown: return registry::registration_failure::adapter_unknown;
    case Muster::RegistrationFailure::AdapterActive: return registry::registration_failure::adapter_active;
    case Muster::RegistrationFailure::ReplicaGroupInvalid: return registry::registration_failure::replica_group_invalid;
    case Muster::RegistrationFailure::ServerUnknown: return registry::registration_failure::server_unknown;
    case Muster::RegistrationFailure::MasterUnavailable: return registry::registration_failure::unavailable;
    case Muster::RegistrationFailure::OutcomeUnknown: return registry::registration_failure::outcome_unknown;
  }
  return registry::registration_failure::outcome_unknown;
}

}  // namespace

std::exception_ptr to_slice(const registry::registration_refusal& refusal) {
  return std::make_exception_ptr(Muster::RegistrationRefused{to_slice_failure(refusal.failure), refusal.reason});
}

Ice::Context to_context(const std::optional<registry::registrant>& caller) {
  return caller ? Ice::Context{{"caller", caller->name}, {"address", caller->address}} : Ice::Context{};
}

std::optional<registry::registrant> to_registrant(const Ice::Context& context) {
  if (!context.contains("caller") || !context.contains("address")) return std::nullopt;
  return registry::registrant{context.at("caller"), context.at("address")};
}

registry::registration_outcome to_outcome(const std::exception_ptr& exception) {
  using registry::registration_failure;
  const auto refuse = [](registration_failure failure, std::string reason) {
    return registry::registration_outcome{
        std::unexpected<registry::registration_refusal>{{failure, std::move(reason)}}};
  };
  try {
    std::rethrow_exception(exception);
  } catch (const Muster::RegistrationRefused& refusal) {
    return refuse(to_failure(refusal.failure), refusal.reason);
  } catch (const Ice::InvocationTimeoutException&) {
    return refuse(registration_failure::outcome_unknown,
                  "the master did not answer in time, so the registration may or may not be stored");
  } catch (const Ice::LocalException& local_exception) {
    return refuse(
        registration_failure::outcome_unknown,
        fmt::format(
            "the connection to the master broke before it answered ({}), so the registration may or may not be stored",
            local_exception.ice_id()));
  } catch (const std::exception& other) {
    return refuse(registration_failure::outcome_unknown, other.what());
  }
}

}  // namespace muster::grid::ice
