#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/ice/transport/cluster_transport.hpp"

namespace muster::ice {

/// The name of the object adapter, and the prefix of its properties.
inline constexpr std::string_view cluster_adapter = "MusterCluster";

/// The properties for a transport's communicators. Copies the network and TLS properties from `options.properties`, and
/// adds those that the transport needs: no retries (they would reorder frames), no closing of idle connections, size
/// and time limits, and one client thread per communicator.
///
/// With TLS it sets IceSSL.VerifyPeer to 2, so every peer needs a certificate from the cluster's CA. If a property is
/// invalid, this fails with `invalid_argument` and a message that names the property, its value and the allowed values.
[[nodiscard]] result<config::property_map> cluster_properties(const cluster_transport_options& options);

}  // namespace muster::ice
