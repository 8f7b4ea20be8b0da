#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/ice/cluster/cluster_transport.hpp"

namespace muster::ice {

/// The name of the object adapter, and the prefix of its properties.
inline constexpr std::string_view cluster_adapter = "MusterCluster";

/// The properties for a transport's communicators. Takes the process's connection and TLS properties, and adds those
/// that the transport needs: no retries (they would reorder frames), no closing of idle connections, size and time
/// limits, and one client thread for each `cluster::channel`.
///
/// With ssl, IceSSL.VerifyPeer is 2, so every peer needs a certificate from the cluster's authority. If a property is
/// invalid, this fails with `invalid_argument` and a message that names the property, its value and the allowed values.
[[nodiscard]] result<config::property_map> cluster_properties(const cluster_transport_options& options);

}  // namespace muster::ice
