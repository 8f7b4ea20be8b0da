#pragma once

#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

// These functions check the settings of a registry replica. read_registry_settings calls them.

namespace muster::grid::daemon {

/// Gives `settings.instance_name` its default if IceGrid.InstanceName is not set. On a slave, fails if the name differs
/// from the identity category in Ice.Default.Locator (`Grid` in `Grid/Locator:tcp …`), because clients look up the
/// slave's objects under that category.
[[nodiscard]] result<void> resolve_instance_name(registry_settings& settings);

/// Refuses missing required values, and values that contradict each other.
[[nodiscard]] result<void> check_settings(const config::property_map& properties, const registry_settings& settings);

/// Warns about settings that are allowed but probably not intended.
void warn_of_suspicious_settings(const config::property_map& properties, const registry_settings& settings,
                                 std::vector<std::string>& warnings);

/// Warns about security problems, such as access without authentication. The option --nowarn skips this check.
void warn_of_insecure_settings(const config::property_map& properties, const registry_settings& settings,
                               std::vector<std::string>& warnings);

}  // namespace muster::grid::daemon
