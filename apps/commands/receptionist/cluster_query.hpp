#pragma once

#include <string>

#include "apps/commands/receptionist/receptionist_command_line.hpp"
#include "muster/base/event.hpp"

namespace muster::apps {

/// Asks a cluster as a guest, for the verbs `find`, `keys` and `members`. Returns what to print, which is the complete
/// answer.
[[nodiscard]] result<std::string> query_cluster(const config::receptionist_command_line& line,
                                                config::property_map properties, event_log& log);

}  // namespace muster::apps
