#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::grid::daemon {

/// Whether `endpoints` lists at least one endpoint, and all of them use TLS.
[[nodiscard]] bool has_only_tls(const config::property_map& properties, std::string_view endpoints);

/// Looks for unusable TLS endpoints: those on which every handshake fails, for example because the registry has no
/// certificate. Fails with `invalid_argument` if an object adapter has only unusable endpoints. Returns a warning if
/// the adapter also has an endpoint without TLS. Returns an empty string if no endpoint is unusable.
[[nodiscard]] result<std::string> check_tls_endpoints(const config::property_map& properties);

}  // namespace muster::grid::daemon
