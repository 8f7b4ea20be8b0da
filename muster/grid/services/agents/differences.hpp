#pragma once

#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/messages.hpp"

/// Encodes the difference between two service views as update messages for agents, and unpacks such messages. With an
/// empty `before`, a message has the full state.
namespace muster::grid::services::agents {

/// Returns the changes of one topic between two views. Appends the name of each affected machine to `machines`,
/// possibly more than once.
[[nodiscard]] topic_update topic_difference(const std::string& topic, const view& before, const view& after,
                                            std::vector<std::string>& machines);
[[nodiscard]] topic_update machine_difference(const std::string& machine, const view& before, const view& after);
[[nodiscard]] summary_update summary_difference(const view& before, const view& after);

/// Moves the changed instances out of the update.
[[nodiscard]] std::vector<std::pair<place, instance>> take_instances(topic_update& update);

}  // namespace muster::grid::services::agents
