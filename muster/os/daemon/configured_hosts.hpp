#pragma once

#include "muster/base/result.hpp"
#include "muster/config/programs/registry_settings.hpp"

namespace muster::os {

/// Checks the hosts on which a replica is configured to listen, before any port is opened. Blocks while it resolves
/// names. Returns `invalid_argument` if a name does not resolve, an address is not this machine's, or the discovery
/// address is not numeric. The one-line message names the property, its value and the allowed values.
[[nodiscard]] result<void> check_hosts(const config::registry_settings& settings);

}  // namespace muster::os
