#pragma once

#include <string>

#include "apps/commands/receptionist/receptionist_command_line.hpp"
#include "muster/base/event.hpp"

namespace muster::apps {

/// Runs the verb `find`, `keys` or `members` by connecting to the cluster as a guest. Waits for a complete answer, and
/// returns the text to print.
[[nodiscard]] result<std::string> query_cluster(const receptionist_command_line& line, config::property_map properties,
                                                event_log& log);

}  // namespace muster::apps
