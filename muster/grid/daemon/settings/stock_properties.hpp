#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/property_map.hpp"

// These functions adapt a configuration that was written for IceGrid's own ("stock") registry, icegridregistry.

namespace muster::grid::daemon {

inline constexpr std::string_view default_instance_name = "IceGrid";

/// Whether `name` is a property of Ice 3.8. Call it only for names that Ice 3.7 does not know.
[[nodiscard]] bool is_property_of_ice_38(std::string_view name);

/// Removes a property `Ice.Plugin.*`, and the plug-in from Ice.PluginLoadOrder.
void remove_plugin(config::property_map& properties, const std::string& property);

/// Removes the plug-in Glacier2CryptPermissionsVerifier from the properties. Moves the paths of its password files to
/// IceGrid.Registry.CryptPasswords and AdminCryptPasswords, so that the registry checks the passwords itself.
void replace_crypt_plugin(config::property_map& properties, std::vector<std::string>& warnings);

/// Returns the instance name that Ice.Default.Locator suggests: `Grid` for `Grid/Locator:tcp …`. The caller chooses
/// between that name and `default_instance_name`, mainly by the instance name that the database records. Returns
/// nullopt if there is no such choice: the replica is a slave, the properties set an instance name, or the two names
/// are equal.
[[nodiscard]] std::optional<std::string> name_suggested_by_locator(const config::property_map& properties);

/// Sets the instance name. Also changes each verifier proxy `IceGrid/Null…Verifier` to `<name>/Null…Verifier`, so that
/// it still refers to the built-in verifier.
void set_instance_name(config::property_map& properties, const std::string& name);

}  // namespace muster::grid::daemon
