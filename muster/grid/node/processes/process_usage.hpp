#pragma once

#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::os {

/// Fills in the memory and the processor time of these servers, whose pids are set. `servers` is the node's directory
/// for them. It reads all of /proc once.
[[nodiscard]] node_protocol::usage_report measure_usage(node_protocol::usage_report wanted, const directory& servers);

}  // namespace muster::os
