#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/daemon/settings/property_table.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::daemon {

/// The Ice properties that set where a daemon's log and output go, and as which user it runs.
[[nodiscard]] std::span<const property_spec> process_properties();

/// Returns the number of a syslog facility, such as 16 for "LOG_LOCAL0", or nullopt for an unknown name.
[[nodiscard]] std::optional<int> parse_syslog_facility(std::string_view name);

/// Refuses invalid log settings. Warns of log properties that have no effect, and of relative paths in a daemon.
[[nodiscard]] result<void> check_process_properties(const config::property_map& properties, const start_options& start,
                                                    std::vector<std::string>& warnings);

}  // namespace muster::grid::daemon
