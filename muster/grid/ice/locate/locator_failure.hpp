#pragma once

#include <exception>
#include <string>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// Converts the exception of a failed call to a replica into an error that gives the cause in plain words, and says
/// what to check. The code is `permission_denied` for a rejected certificate, `invalid_argument` if the port speaks
/// another protocol, and otherwise `unavailable`.
[[nodiscard]] error explain_unreachable(const std::exception_ptr& exception);

/// The error for a locator proxy that Ice cannot parse, or that has no endpoint.
[[nodiscard]] error explain_bad_locator(const std::string& text);

}  // namespace muster::grid::ice
