#pragma once

#include <exception>
#include <optional>

#include "muster/grid/locator/replies.hpp"
#include "muster/grid/registry/state/registration.hpp"

namespace muster::grid::ice {

/// Returns the exception that `Ice::LocatorRegistry` declares for a refused registration. Returns `nullopt` if it
/// declares none for this failure (no master, unknown outcome).
[[nodiscard]] std::optional<locator::locator_exception> to_locator_exception(
    registry::registration_failure failure) noexcept;

/// Returns the exception that `to_locator_exception` chooses, or else `Ice::UnknownException` with the refusal's
/// reason. The server that tried to register gets the exception when it activates its adapter.
[[nodiscard]] std::exception_ptr to_exception(const registry::registration_refusal& refusal);

}  // namespace muster::grid::ice
