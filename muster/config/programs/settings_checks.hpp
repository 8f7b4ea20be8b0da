#pragma once

#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/programs/registry_settings.hpp"
#include "muster/config/property_map.hpp"

// These functions check that the settings are consistent with each other. read_registry_settings calls them.

namespace muster::config {

/// If IceGrid.InstanceName is not set, sets `instance_name` to its default; see `instance_name_of`. On a slave the name
/// must equal the category of the default locator, because clients look up the slave's objects under that category.
[[nodiscard]] result<void> resolve_instance_name(registry_settings& settings);

/// Refuses missing required values, and values that contradict each other.
[[nodiscard]] result<void> check_settings(const property_map& properties, const registry_settings& settings);

/// Warns about settings that are allowed but probably not intended.
void warn_of_suspicious_settings(const property_map& properties, const registry_settings& settings,
                                 std::vector<std::string>& warnings);

/// Warns about settings that allow access without authentication. Not called with --nowarn.
void warn_of_insecure_settings(const property_map& properties, const registry_settings& settings,
                               std::vector<std::string>& warnings);

}  // namespace muster::config
