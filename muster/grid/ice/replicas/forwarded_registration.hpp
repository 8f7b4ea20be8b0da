#pragma once

#include <exception>
#include <optional>

#include <Ice/Current.h>

#include "muster/grid/registry/state/registration.hpp"

namespace muster::grid::ice {

// When a server registers an adapter or its process with a slave, the slave may forward the request to the master. The
// master refuses such a request by throwing `Muster::RegistrationRefused`.

/// The exception that the master throws when it rejects a registration that a slave has forwarded.
[[nodiscard]] std::exception_ptr to_slice(const registry::registration_refusal& refusal);
/// The outcome that the slave reports if the forwarded request fails with `exception`.
[[nodiscard]] registry::registration_outcome to_outcome(const std::exception_ptr& exception);

/// These two functions convert a registration's caller to and from an Ice context, because the operations have no
/// parameter for it.
[[nodiscard]] Ice::Context to_context(const std::optional<registry::registrant>& caller);
[[nodiscard]] std::optional<registry::registrant> to_registrant(const Ice::Context& context);

}  // namespace muster::grid::ice
