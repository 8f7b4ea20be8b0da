#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/node/replicas/own_grid.hpp"

namespace muster::grid::node {

/// A server that the node has, or could start from its stored plans.
struct own_plan {
  shared_plan configured;
  bool should_run{false};  ///< the server is running, or has `activation="always"`
};

/// Prevents the source (the replica that assigns servers) from rolling servers back because it lacks changes. Removes
/// from a complete `message` each server whose latest change the source lacks, and returns the ids of those servers.
/// The node keeps its own plan for each, or does not run the server if it has no plan. Records the rest of the
/// assignment in `grid`.
[[nodiscard]] std::set<std::string> keep_newer_servers(protocol::assignment& message, const authority& source,
                                                       const std::map<std::string, own_plan>& own,
                                                       const configuration& node_settings, own_grid& grid);

}  // namespace muster::grid::node
