#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "muster/grid/catalog/descriptor/server_plan.hpp"

namespace muster::grid::node {

/// The properties that a node adds to those of its servers.
struct configuration {
  using property_map = std::map<std::string, std::string, std::less<>>;

  std::string default_locator{};  ///< The locator for each Ice communicator that sets no Ice.Default.Locator itself.
  property_map discovery{};       ///< IceLocatorDiscovery's settings, for communicators without their own locator
  property_map overrides{};  ///< Properties for all Ice communicators. They replace the values from the descriptor.
  /// The absolute path of the directory for the output of servers that set no Ice.StdOut or Ice.StdErr.
  std::string output_directory{};
  bool redirects_error_to_output{false};
  std::string default_user{};  ///< the account for servers whose descriptor has no `user`
  /// The node's own locator. If set, servers without IceSSL get it instead of `default_locator` and `discovery`.
  std::string local_locator{};
};

/// Whether all communicators of the server use the node's own locator. They do if the node has one, unless the server
/// has an IceSSL setting or one of them sets Ice.Default.Locator itself.
[[nodiscard]] bool uses_local_locator(const catalog::descriptor::server_plan& plan, const configuration& node_settings);

/// Appends the node's properties to those of each communicator of the server that `plan` describes.
[[nodiscard]] catalog::descriptor::server_plan configure(catalog::descriptor::server_plan plan,
                                                         const configuration& node_settings);

/// Returns the value of the property `name` for this Ice communicator, or an empty string if it is not set.
[[nodiscard]] std::string_view property_value(const catalog::descriptor::communicator_plan& communicator,
                                              std::string_view name);

/// Escapes a value for a configuration file or an argument `--Name=value`.
[[nodiscard]] std::string escaped_value(std::string_view value);

/// The content of a communicator's configuration file. Ice before 3.3 does not support escapes, so its files have none.
/// An `ice_version` of 30300 means 3.3.0, and 0 means the node's Ice version. The format cannot express a line break
/// within a property; each line break becomes a space.
[[nodiscard]] std::string configuration_text(const catalog::descriptor::communicator_plan& communicator,
                                             std::int32_t ice_version);

/// The content of a database's file DB_CONFIG.
[[nodiscard]] std::string configuration_text(const catalog::descriptor::database_plan& database);

}  // namespace muster::grid::node
