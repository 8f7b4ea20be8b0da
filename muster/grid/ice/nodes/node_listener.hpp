#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/ice/nodes/link_table.hpp"
#include "muster/grid/registry/nodes/node_transport.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Accepts the connections (links) that grid nodes open to a replica. It checks a node's user or certificate before it
/// passes the node's `hello` message to the replica. The listener must outlive the communicator.
class node_listener final : public registry::node_transport {
 public:
  /// Adds the listener's servant to the adapter `internal`, and makes the listener the transport of `replica`'s nodes.
  node_listener(const Ice::ObjectAdapterPtr& internal, const daemon::registry_settings& settings,
                registry::replica_runtime& replica, event_log& log);

  void send(node::protocol::link_id link, const node::protocol::to_node& message) override;
  void close(node::protocol::link_id link) override { links_.close(link); }

 private:
  void receive(node::protocol::link_id link, const Ice::Current& request, byte_view encoded);
  [[nodiscard]] result<void> check_certificate(const Ice::ConnectionPtr& connection, const std::string& node) const;

  const bool requires_certificate_name_;  ///< the common name in a node's certificate must be the node's name
  const bool requires_roles_;
  const bool verifies_peers_;  ///< IceSSL.VerifyPeer is not 0
  registry::replica_runtime& replica_;
  event_log& log_;
  std::atomic<std::uint64_t> last_link_id_{0};
  link_table links_;
};

}  // namespace muster::grid::ice
