#pragma once

#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::daemon {

/// Checks the hosts on which a registry is configured to listen, before any port is opened. Blocks while it resolves
/// names. Returns `invalid_argument` if a name does not resolve, an address is not this machine's, or the multicast
/// address for discovery is not numeric. The error message names the property, its value and the allowed values.
[[nodiscard]] result<void> check_hosts(const registry_settings& settings);

}  // namespace muster::grid::daemon
