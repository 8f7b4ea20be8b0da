#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// Whether `endpoints` lists at least one endpoint, and all of them use TLS.
[[nodiscard]] bool has_only_tls(const property_map& properties, std::string_view endpoints);

/// Checks whether a registry has TLS endpoints on which no handshake can succeed, for example because it has no
/// certificate. Fails with `invalid_argument` if an adapter has only such endpoints. Otherwise returns a warning about
/// them, or an empty string if there are none.
[[nodiscard]] result<std::string> check_tls_endpoints(const property_map& properties);

}  // namespace muster::config
