#pragma once

#include <exception>
#include <string>

#include "muster/base/result.hpp"

namespace muster::ice {

/// Says without Ice's terms why a call to a replica has failed, and what to check. The code is `permission_denied` for
/// a refused certificate, `invalid_argument` if something else answers there, and otherwise `unavailable`.
[[nodiscard]] error explain_unreachable(const std::exception_ptr& exception);

/// The error for a locator proxy that Ice cannot parse, or that has no endpoint.
[[nodiscard]] error explain_bad_locator(const std::string& text);

}  // namespace muster::ice
