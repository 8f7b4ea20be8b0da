#pragma once

#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/programs/registry_settings.hpp"
#include "muster/config/property_map.hpp"

// Checks whether the settings are consistent with each other. Parts of read_registry_settings.

namespace muster::config {

/// Sets `instance_name` if no property does: to IceLocatorDiscovery.InstanceName, else to the category of the default
/// locator, else to `IceGrid`. A slave must have the instance name of its locator, because clients look it up there.
[[nodiscard]] result<void> complete_instance_name(registry_settings& settings);

/// Refuses missing required values, and values that contradict each other.
[[nodiscard]] result<void> check_settings(const property_map& properties, const registry_settings& settings);

/// Warns about settings that are allowed but probably not intended.
void warn_of_odd_settings(const property_map& properties, const registry_settings& settings,
                          std::vector<std::string>& warnings);

/// Warns about settings that allow access without authentication. Not called with --nowarn.
void warn_of_openness(const property_map& properties, const registry_settings& settings,
                      std::vector<std::string>& warnings);

}  // namespace muster::config
