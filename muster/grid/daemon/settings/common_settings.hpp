#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

// The parts that read_registry_settings and read_node_settings share.

namespace muster::grid::daemon {

enum class daemon_kind { registry, node };

[[nodiscard]] bool is_node_property(std::string_view name);

/// Checks the access level that the property `name` gives to callers without a token.
[[nodiscard]] result<void> check_anonymous_right(std::string_view name, std::string_view right);

/// Refuses unknown `IceGrid.*` and `Muster.*` names, and invalid values of known properties, even unused ones. Only
/// warns of obsolete properties, and of properties for another program, such as a node property that is given to a
/// registry.
[[nodiscard]] result<void> check_properties(const config::property_map& properties, daemon_kind program,
                                            std::vector<std::string>& warnings);

/// Refuses an empty `value` for the property `name`.
[[nodiscard]] result<void> require(std::string_view name, std::string_view value);

/// The properties `Ice.Plugin.*` that load IceLocatorDiscovery.
[[nodiscard]] config::property_map discovery_plugin_properties(const config::property_map& properties);

[[nodiscard]] locator_settings read_locator(const config::property_map& properties);

/// Checks that Ice.Default.Locator is a proxy whose identity has the name `Locator` or `Locator-<replica name>`. Fails
/// if the property is not set.
[[nodiscard]] result<void> check_default_locator(const locator_settings& locator, bool needs_endpoints);

/// Returns the registry's instance name, which is the first of these that is not empty: `configured`,
/// `locator.discovery_instance`, the identity category of the default locator, "IceGrid".
[[nodiscard]] std::string instance_name_of(const std::string& configured, const locator_settings& locator);

/// Refuses an instance name that differs from the identity category of the default locator. `role` is "slave" or
/// "node".
[[nodiscard]] result<void> check_instance_name(std::string_view name, const locator_settings& locator,
                                               std::string_view role);

[[nodiscard]] result<void> check_default_protocol(const config::property_map& properties);

/// Parses the endpoints, and fills in the defaults from Ice.Default.Protocol and Ice.Default.Host. An invalid text
/// gives no endpoints.
[[nodiscard]] std::vector<config::endpoint_text> resolved_endpoints(const config::property_map& properties,
                                                                    std::string_view text);

/// Warns if the log goes to standard error and `--daemon` will close it (no `--noclose`, no Ice.StdErr).
void warn_if_log_is_lost(const start_options& start, const log_settings& log, std::vector<std::string>& warnings);

}  // namespace muster::grid::daemon
