#pragma once

#include <memory>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::ice {

/// Adds a registry's defaults to `properties`, and overrides the values that the registry depends on. By default each
/// adapter gets one dispatch thread, because dispatch never blocks and Ice 3.7 is slower with more threads. Idle
/// connections are closed as in `icegridregistry` 3.7. Closing a connection times out after 2 s by default. Adapter ids
/// are removed, because a registry does not register its adapters with another registry.
[[nodiscard]] config::property_map with_registry_defaults(const daemon::registry_settings& settings,
                                                          config::property_map properties);

/// Makes the only communicator of a registry replica, with the plug-ins for TLS and discovery if they are configured.
/// Ice's own log messages are written to `log` as events named `ice_*`. `log` must outlive the communicator. If Ice
/// refuses the properties, the error gives the reason in one line.
[[nodiscard]] result<Ice::CommunicatorPtr> make_communicator(const daemon::registry_settings& settings,
                                                             const config::property_map& properties, event_log& log);
/// Makes a node daemon's communicator. Plug-ins, logging and errors are as for a registry.
[[nodiscard]] result<Ice::CommunicatorPtr> make_communicator(const daemon::node_settings& settings,
                                                             const config::property_map& properties, event_log& log);

}  // namespace muster::grid::ice
