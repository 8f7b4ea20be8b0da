#pragma once

#include <functional>
#include <set>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/nodes/link_table.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::grid::ice {

/// Opens and holds a grid node's connections (*links*) to the replicas. The connector's object adapter has no
/// endpoints, so the node takes commands only on connections that it has opened. Only one thread may call the
/// connector. The connector must outlive the communicator.
class replica_connector {
 public:
  using link_id = node::protocol::link_id;

  /// Called on any thread; they must not block.
  struct handlers {
    std::function<void(link_id)> connected;
    std::function<void(link_id, node::protocol::to_node)> received;
    std::function<void(link_id, std::string reason)> closed;
    /// Optional. Gets this machine's address as a replica sees it, for each new link.
    std::function<void(const std::string&)> seen_as{};
  };

  struct options {
    std::string instance_name;
    bool requires_tls{false};
  };

  replica_connector(Ice::CommunicatorPtr communicator, const options& settings, handlers callbacks);

  void open(const node::new_link& request);
  void send(const node::outgoing& message);
  void close(link_id link);

 private:
  void handle_connected(link_id link, const Ice::ConnectionPtr& connection);
  void receive(link_id link, const Ice::Current& request, byte_view encoded);

  const Ice::CommunicatorPtr communicator_;
  const bool requires_tls_;
  const bool requires_roles_;
  const handlers handlers_;
  link_table links_;
  const Ice::ObjectAdapterPtr adapter_;

  checked_mutex mutex_;
  /// Opened and not yet closed, including links that are still connecting.
  std::set<link_id> wanted_links_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
