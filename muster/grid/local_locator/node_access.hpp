#pragma once

#include <functional>
#include "muster/grid/node/node.hpp"

namespace muster::grid::local_locator {

/// Gives the local locator access to the node's core. Any thread may call these. The callbacks run on the node's
/// strand, and must not block.
struct node_access {
  std::function<void(std::function<void(const node::node&)>)> read;
  std::function<void(node::protocol::command, std::function<void(const result<void>&)>)> command;
};

}  // namespace muster::grid::local_locator
