#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/property_map.hpp"

namespace muster::config {

inline constexpr std::string_view default_instance_name = "IceGrid";

/// Replaces the plug-in Glacier2CryptPermissionsVerifier and its properties with the registry's own password files.
void replace_crypt_plugin(property_map& properties, std::vector<std::string>& warnings);

/// For a master whose properties set no instance name, returns the name that Ice.Default.Locator suggests: the category
/// of the locator's identity. Returns nullopt in all other cases, and if that name is `default_instance_name`. The
/// caller reads the database to choose between the suggested name and the default name.
[[nodiscard]] std::optional<std::string> name_suggested_by_locator(const property_map& properties);

/// Sets the instance name. Also changes each verifier proxy `IceGrid/Null…Verifier` to `<name>/Null…Verifier`, so that
/// it still refers to the built-in verifier.
void set_instance_name(property_map& properties, const std::string& name);

}  // namespace muster::config
