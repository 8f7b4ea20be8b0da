#pragma once

#include "muster/config/programs/registry_settings.hpp"
#include "muster/replication/options.hpp"

namespace muster::apps {

/// Translates the settings into the options of `replication::replica`.
[[nodiscard]] replication::options to_replication_options(const config::registry_settings& settings);

}  // namespace muster::apps
