#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {

/// Identifies the caller that may use the objects of a session.
///
/// If a client creates a session through `IceGrid::Registry`, the client's connection is the owner. If a Glacier2
/// router creates it through a session manager, the router is the owner. A router closes idle connections and opens
/// others, perhaps from another address, so the registry recognises a router by its certificate.
///
/// If the router sent no certificate, the session's objects answer every caller that knows their identity and reaches
/// the session manager's endpoints. This grants no extra access: such a caller could ask the manager for a session
/// under any name.
struct session_owner {
  Ice::ConnectionPtr connection;  ///< null if the owner is a router
  std::string certificate;        ///< the router's certificate, as PEM; empty if it sent none
  std::string route{};            ///< "<client address> via <router address>", or only the router's address

  [[nodiscard]] std::string address() const { return connection ? muster::ice::remote_address(connection) : route; }

  [[nodiscard]] bool is_sender_of(const Ice::Current& current) const {
    if (connection) return current.con == connection;
    return certificate.empty() || muster::ice::peer_certificate(current.con) == certificate;
  }
};

/// Wraps a servant so that only the session's owner can call it. All other callers get `Ice::ObjectNotExistException`,
/// even from `ice_isA`.
class owned_object final : public Ice::DispatchInterceptor {
 public:
  using request_callback = std::function<void(const Ice::Current&)>;

  /// `on_request` may be empty. Otherwise it is called for each request of the owner.
  owned_object(session_owner owner, std::shared_ptr<Ice::Object> object, request_callback on_request = {})
      : owner_{std::move(owner)}, object_{std::move(object)}, on_request_{std::move(on_request)} {}

  bool dispatch(Ice::Request& request) override {
    const auto& current = request.getCurrent();
    if (!owner_.is_sender_of(current)) {
      throw Ice::ObjectNotExistException{__FILE__, __LINE__, current.id, current.facet, current.operation};
    }
    if (on_request_) on_request_(current);
    return object_->ice_dispatch(request);
  }

 private:
  const session_owner owner_;
  const std::shared_ptr<Ice::Object> object_;
  const request_callback on_request_;
};

}  // namespace muster::grid::ice
