#pragma once

#include <exception>
#include <optional>

#include "muster/locator/replies.hpp"
#include "muster/registry/registration.hpp"

namespace muster::ice {

/// The exception of `Ice::LocatorRegistry` for a refused registration. Nothing for failures that the interface has no
/// exception for (no master, unknown outcome); `to_exception` describes those in words.
[[nodiscard]] std::optional<locator::locator_exception> to_locator_exception(
    registry::registration_failure failure) noexcept;

/// The refusal as a C++ exception: the interface's exception if there is one, otherwise `Ice::UnknownException` with
/// the reason. In the server, Ice rethrows it to the code that activates the adapter.
[[nodiscard]] std::exception_ptr to_exception(const registry::registration_refusal& refusal);

}  // namespace muster::ice
