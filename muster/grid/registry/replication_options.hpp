#pragma once

#include "muster/grid/replication/options.hpp"
#include "muster/grid/settings/registry_settings.hpp"

namespace muster::registry {

/// Translates the settings into the options of `replication::replica`.
[[nodiscard]] replication::options to_replication_options(const config::registry_settings& settings);

}  // namespace muster::registry
