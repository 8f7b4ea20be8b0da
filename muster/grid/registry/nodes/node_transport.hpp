#pragma once

#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::registry {

/// The interface to the connections that grid nodes have opened to this replica. Called on the replica's strand; no
/// function blocks. The transport passes incoming messages to `node_registry`, from any thread.
class node_transport {
 public:
  node_transport() = default;
  node_transport(const node_transport&) = delete;
  node_transport& operator=(const node_transport&) = delete;
  virtual ~node_transport() = default;

  /// Sends a message of any size. If that fails, or if too much data is queued for the node, the link closes.
  virtual void send(node::protocol::link_id link, const node::protocol::to_node& message) = 0;
  /// Closes the link once its queued messages have been sent.
  virtual void close(node::protocol::link_id link) = 0;
};

}  // namespace muster::grid::registry
