#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/node/own_grid.hpp"

namespace muster::grid_node {

/// A server that the node has, or could start from its stored plans.
struct own_plan {
  shared_plan configured;
  bool should_run{false};  ///< it runs, or has `activation="always"`
};

/// A source has no say on a server whose last change it lacks. This takes such servers out of a complete `message`, and
/// returns their ids: the node keeps its own plans of them, or does not run them if it has none. It also notes in
/// `grid` what the message changes.
[[nodiscard]] std::set<std::string> keep_newer_servers(node_protocol::assignment& message, const authority& source,
                                                       const std::map<std::string, own_plan>& own,
                                                       const configuration& node_settings, own_grid& grid);

}  // namespace muster::grid_node
