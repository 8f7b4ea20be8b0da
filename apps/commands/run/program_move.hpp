#pragma once

#include <string>
#include <vector>

#include "apps/commands/run/survey.hpp"

/// Plans how `muster nodes replace` moves the copies of a program from one node to another.
namespace muster::apps {

/// Whether the program has a copy on the node, or may place one there later because it remembers the node.
[[nodiscard]] bool uses_node(const program_application& program, const std::string& node);

/// Fails unless the node exists and can take new copies.
[[nodiscard]] result<void> check_takes_copies(const std::vector<known_node>& nodes, const std::string& name);

/// Returns `found.deployed`, which must be set, with the node `to` wherever it has the node `from`. The program's
/// settings and its other copies stay as they are. Fails if `to` cannot take the copies.
[[nodiscard]] result<program_application> plan_move(const grid_survey& found, const std::string& from,
                                                    const std::string& to);

}  // namespace muster::apps
