#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <Ice/Ice.h>

#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::ice {

/// Serves as the locator of an empty replica that waits to bootstrap a grid. It tells other replicas this replica's
/// internal endpoints, so that they can learn that it is empty. It rejects all other requests, because it has no data.
class bootstrap_servant final : public Ice::Locator {
 public:
  /// `replica` is the identity that other replicas look up, `<instance>/MusterReplica`. The `internal` adapter serves
  /// it.
  bootstrap_servant(std::string replica_name, Ice::Identity replica, Ice::ObjectAdapterPtr internal)
      : replica_name_{std::move(replica_name)}, replica_{std::move(replica)}, internal_{std::move(internal)} {}

  using proxy_reply = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;
  using failure_reply = std::function<void(std::exception_ptr)>;

  void findObjectByIdAsync(Ice::Identity id, proxy_reply response, failure_reply, const Ice::Current&) const override {
    id == replica_ ? response(internal_->createDirectProxy(id)) : refuse();
  }
  void findAdapterByIdAsync(std::string, proxy_reply, failure_reply, const Ice::Current&) const override { refuse(); }
  [[nodiscard]] std::shared_ptr<Ice::LocatorRegistryPrx> getRegistry(const Ice::Current&) const override { refuse(); }

 private:
  [[noreturn]] void refuse() const {
    throw Ice::UnknownException{__FILE__, __LINE__, node::protocol::empty_replica_text(replica_name_)};
  }

  const std::string replica_name_;
  const Ice::Identity replica_;
  const Ice::ObjectAdapterPtr internal_;
};

}  // namespace muster::grid::ice
