#pragma once

#include <exception>

#include "muster/grid/registry/registration.hpp"

namespace muster::ice {

// When a server registers an adapter or its process with a slave, the slave may forward the request to the master. The
// master refuses such a request by throwing `Muster::RegistrationRefused`.

/// The exception that the master throws for a refusal.
[[nodiscard]] std::exception_ptr to_slice(const registry::registration_refusal& refusal);
/// The outcome that the slave reports if the forwarded request fails with `exception`.
[[nodiscard]] registry::registration_outcome to_outcome(const std::exception_ptr& exception);

}  // namespace muster::ice
