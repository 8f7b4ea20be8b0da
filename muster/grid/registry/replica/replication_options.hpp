#pragma once

#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/replication/options.hpp"

namespace muster::grid::registry {

/// Translates the settings into the options of `replication::replica`.
[[nodiscard]] replication::options to_replication_options(const daemon::registry_settings& settings);

}  // namespace muster::grid::registry
