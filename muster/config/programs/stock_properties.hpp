#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/property_map.hpp"

namespace muster::config {

inline constexpr std::string_view default_instance_name = "IceGrid";

/// Replaces the plug-in Glacier2CryptPermissionsVerifier and its properties by the registry's own password files.
void replace_crypt_plugin(property_map& properties, std::vector<std::string>& warnings);

/// The category of the default locator, if the properties are those of a master without an instance name and the
/// category is not the default name. The database decides between the two.
[[nodiscard]] std::optional<std::string> name_suggested_by_locator(const property_map& properties);

/// Sets the instance name. Verifiers `IceGrid/Null…Verifier` then mean the built-in ones of this instance.
void set_instance_name(property_map& properties, const std::string& name);

}  // namespace muster::config
