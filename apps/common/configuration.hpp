#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_sources.hpp"

namespace muster::apps {

using property_arguments = std::vector<std::pair<std::string, std::string>>;

/// The properties of a program's command line and configuration files.
struct configuration {
  config::property_map properties;
  grid::daemon::property_sources sources{};
  std::vector<std::string> warnings{};

  /// If `message` begins with the name of a property, appends the file and line that set the property.
  [[nodiscard]] std::string explain(const std::string& message) const { return sources.explain(message, properties); }
};

/// Returns default properties, which may depend on those that the user has `given`. A given property overrides its
/// default.
using property_defaults = std::function<result<config::property_map>(const config::property_map& given)>;

/// Loads and checks the properties of a daemon. If a master has no instance name, this function chooses one, and may
/// read the database to do so.
[[nodiscard]] result<configuration> load_daemon_configuration(const property_arguments& arguments,
                                                              grid::daemon::daemon_kind kind,
                                                              const grid::daemon::start_options& start,
                                                              const property_defaults& defaults = {});

/// Loads the properties of a tool, and warns of configuration lines that have no effect. Unknown property names in a
/// file cause no warning, because tools share their configuration files with other programs. An unknown Ice property on
/// the command line does cause one.
[[nodiscard]] result<config::property_map> load_tool_properties(std::string_view program,
                                                                const property_arguments& arguments);

}  // namespace muster::apps
