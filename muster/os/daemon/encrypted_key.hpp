#pragma once

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::os {

/// Returns `invalid_argument` if the TLS key is encrypted, no property gives its password, and the process has no
/// terminal to ask for it. Without this check, OpenSSL would fill standard error with prompts. An unreadable file is
/// not an error here, because the Ice run time reports it in more detail.
[[nodiscard]] result<void> check_encrypted_key(const config::property_map& properties);

}  // namespace muster::os
