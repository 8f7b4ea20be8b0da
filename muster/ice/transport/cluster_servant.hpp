#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include <Ice/Ice.h>
#include <Muster/Cluster.h>

#include "muster/base/mutex.hpp"
#include "muster/net/link_context.hpp"

namespace muster::ice {

/// Caches, for each incoming connection, the name in the peer's certificate. Thread-safe. Internal to this directory.
class peer_names : public std::enable_shared_from_this<peer_names> {
 public:
  /// Returns the node name in the peer's certificate, or null if the certificate has none.
  [[nodiscard]] std::shared_ptr<const std::string> name_of(const Ice::ConnectionPtr& connection);

 private:
  checked_shared_mutex mutex_;  // never held while calling Ice
  std::unordered_map<const Ice::Connection*, std::shared_ptr<const std::string>> by_connection_
      MUSTER_GUARDED_BY(mutex_);
};

/// Copies incoming frames and passes them to the `cluster::transport_receiver`. Never blocks. Internal to this
/// directory.
class cluster_servant final : public Muster::ClusterNode {
 public:
  explicit cluster_servant(std::shared_ptr<net::link_context> context);

  void deliver(std::pair<const Ice::Byte*, const Ice::Byte*> frame, const Ice::Current& current) override;

 private:
  const std::shared_ptr<net::link_context> context_;
  const std::shared_ptr<peer_names> names_;
};

}  // namespace muster::ice
