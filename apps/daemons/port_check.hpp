#pragma once

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"

namespace muster::apps {

/// Part of the trial run before a reload: fails if a port could not be opened even after the running daemon releases
/// its own ports.
[[nodiscard]] result<void> check_ports(const grid::daemon::node_settings& settings,
                                       const config::property_map& properties);

}  // namespace muster::apps
