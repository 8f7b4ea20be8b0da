#pragma once

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"

namespace muster::apps {

/// For a program on trial: fails if it could not listen at one of its ports once its parent process has given way.
[[nodiscard]] result<void> check_ports(const config::node_settings& settings, const config::property_map& properties);

}  // namespace muster::apps
