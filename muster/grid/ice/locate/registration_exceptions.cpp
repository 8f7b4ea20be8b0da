#include "muster/grid/ice/locate/registration_exceptions.hpp"

#include <Ice/Ice.h>

namespace muster::grid::ice {

std::optional<locator::locator_exception> to_locator_exception(registry::registration_failure failure) noexcept {
  using enum registry::registration_failure;
  switch (failure) {
    case adapter_unknown: return locator::locator_exception::adapter_not_found;
    case adapter_active: return locator::locator_exception::adapter_already_active;
    case replica_group_invalid: return locator::locator_exception::invalid_replica_group_id;
    case server_unknown: return locator::locator_exception::server_not_found;
    case unavailable:
    case outcome_unknown: return std::nullopt;
  }
  return std::nullopt;
}

std::exception_ptr to_exception(const registry::registration_refusal& refusal) {
  const auto exception = to_locator_exception(refusal.failure);
  if (!exception) return std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, refusal.reason});
  using enum locator::locator_exception;
  switch (*exception) {
    case object_not_found: return std::make_exception_ptr(Ice::ObjectNotFoundException{});
    case adapter_not_found: return std::make_exception_ptr(Ice::AdapterNotFoundException{});
    case adapter_already_active: return std::make_exception_ptr(Ice::AdapterAlreadyActiveException{});
    case invalid_replica_group_id: return std::make_exception_ptr(Ice::InvalidReplicaGroupIdException{});
    case server_not_found: return std::make_exception_ptr(Ice::ServerNotFoundException{});
  }
  return std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, refusal.reason});
}

}  // namespace muster::grid::ice
