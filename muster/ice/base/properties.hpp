#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace Ice {
class Properties;
}

namespace muster::ice {

/// All properties that this program was started with. Properties on the command line override those in the
/// configuration files. The files have Ice's syntax, and `Ice.Config` or the environment variable ICE_CONFIG names
/// them. If a file cannot be read, the error is `invalid_argument` and names that file.
[[nodiscard]] result<config::property_map> load_properties(
    const std::vector<std::pair<std::string, std::string>>& command_line);

/// The files that `load_properties` has read for these properties, in order.
[[nodiscard]] std::vector<std::string> configuration_files(const config::property_map& properties);

/// Copies the properties into an `Ice::Properties`. Suppresses Ice's warnings about unknown property names.
[[nodiscard]] std::shared_ptr<Ice::Properties> to_ice_properties(const config::property_map& properties);

/// True for a name such as "Ice.Typo", which has one of Ice's prefixes but is not a property of Ice. No other thread
/// may use Ice during the call, because this function temporarily replaces Ice's process logger.
[[nodiscard]] bool is_unknown_to_ice(const std::string& name);

}  // namespace muster::ice
