#pragma once

#include "muster/grid/daemon/settings/node_settings.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/net/certificate_check.hpp"

/// What the daemons need of their certificates, and how they report a fault.
namespace muster::apps {

/// Whether one of the process's object adapters, or its default locator, has a TLS endpoint.
[[nodiscard]] bool ice_uses_tls(const config::property_map& properties);

[[nodiscard]] net::certificate_needs certificate_needs_of(const grid::daemon::registry_settings& settings,
                                                          const config::property_map& properties);
/// Returns what a node's certificate must be valid for, including the needs of a collocated replica.
[[nodiscard]] net::certificate_needs certificate_needs_of(const grid::daemon::node_settings& settings,
                                                          const config::property_map& properties);

/// Returns the warning that a daemon reports about its certificate.
[[nodiscard]] grid::node::protocol::certificate_warning to_warning(const cluster::certificate_status& status);

}  // namespace muster::apps
