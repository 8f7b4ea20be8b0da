#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// Whether there are endpoints in the text, and all use TLS.
[[nodiscard]] bool has_only_tls(const property_map& properties, std::string_view endpoints);

/// Looks for a registry's endpoints on which every TLS handshake must fail. `invalid_argument` if their adapter has no
/// others; else a warning, which is empty if there are none.
[[nodiscard]] result<std::string> check_tls_endpoints(const property_map& properties);

}  // namespace muster::config
