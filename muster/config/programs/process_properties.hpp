#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/programs/property_table.hpp"
#include "muster/config/programs/registry_settings.hpp"

namespace muster::config {

/// Ice's properties for the log, the output and the user of a daemon.
[[nodiscard]] std::span<const property_row> process_properties();

/// The number of a facility such as `LOG_LOCAL0`.
[[nodiscard]] std::optional<int> syslog_facility_named(std::string_view name);

/// Checks these properties against each other, and warns of those that have no effect.
[[nodiscard]] result<void> check_process_properties(const property_map& properties, const start_options& start,
                                                    std::vector<std::string>& warnings);

}  // namespace muster::config
