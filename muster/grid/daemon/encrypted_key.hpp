#pragma once

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::grid::daemon {

/// Returns `invalid_argument` if the TLS key is encrypted, IceSSL.Password is not set, and the process has no terminal
/// on which to ask for the password. Without this check, OpenSSL would fill standard error with prompts. An unreadable
/// key file is not an error here, because Ice reports it later in more detail.
[[nodiscard]] result<void> check_encrypted_key(const config::property_map& properties);

}  // namespace muster::grid::daemon
