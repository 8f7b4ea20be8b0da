#pragma once

#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/messages.hpp"

/// Encodes the difference between two service views as update messages for agents, and unpacks such messages. With an
/// empty `before`, a message has the full state.
namespace muster::agents {

/// Returns the changes of one topic between two views. Appends the name of each affected machine to `machines`,
/// possibly more than once.
[[nodiscard]] topic_update topic_difference(const std::string& topic, const services::view& before,
                                            const services::view& after, std::vector<std::string>& machines);
[[nodiscard]] topic_update machine_difference(const std::string& machine, const services::view& before,
                                              const services::view& after);
[[nodiscard]] summary_update summary_difference(const services::view& before, const services::view& after);

/// Moves the changed instances out of the update.
[[nodiscard]] std::vector<std::pair<services::place, services::instance>> take_instances(topic_update& update);

}  // namespace muster::agents
