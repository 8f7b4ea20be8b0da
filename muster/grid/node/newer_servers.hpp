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

/// Protects servers from a source (the assigning replica) that lacks their latest change. Removes such servers from a
/// complete `message`, and returns their ids. The node keeps its own plan for each, or does not run the server if it
/// has no plan. Also records the remaining changes in `grid`.
[[nodiscard]] std::set<std::string> keep_newer_servers(node_protocol::assignment& message, const authority& source,
                                                       const std::map<std::string, own_plan>& own,
                                                       const configuration& node_settings, own_grid& grid);

}  // namespace muster::grid_node
