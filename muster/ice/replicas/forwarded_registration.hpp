#pragma once

#include <exception>

#include "muster/registry/registration.hpp"

namespace muster::ice {

// A slave forwards registrations to its master. If the master refuses one, it throws `Muster::RegistrationRefused`.

/// The exception that the master throws for a refusal.
[[nodiscard]] std::exception_ptr to_slice(const registry::registration_refusal& refusal);
/// The outcome that the slave reports for an exception of the forwarded request.
[[nodiscard]] registry::registration_outcome to_outcome(const std::exception_ptr& exception);

}  // namespace muster::ice
