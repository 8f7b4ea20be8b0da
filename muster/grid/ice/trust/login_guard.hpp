#pragma once

#include <memory>

#include <Ice/Proxy.h>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// Keeps a command from sending its password to a machine that only poses as a replica. The check applies if the grid's
/// certificates have roles. `Muster.Tls.RequireRoles` says whether they do. If it is unset, roles are assumed once any
/// peer has shown a certificate with a role. Without roles, `Muster.Peers.RequireOwnUser` checks the peer's user.
class login_guard {
 public:
  explicit login_guard(const Ice::Communicator& communicator);

  /// Looks for a role in the locator's certificate. Call it after the locator has answered. An agent's local locator
  /// has no TLS, and so no certificate.
  void note_locator(const Ice::ObjectPrx& locator);
  /// Returns the proxy at which to log in. If no check applies, or the registry runs in the same communicator, that is
  /// `registry` itself. Otherwise the proxy is bound to a connection whose peer has passed the check, and any other
  /// peer gives the error `unavailable`. Throws the exceptions of `ice_getConnection`.
  [[nodiscard]] result<std::shared_ptr<Ice::ObjectPrx>> check(const std::shared_ptr<Ice::ObjectPrx>& registry);

 private:
  void note(const Ice::ConnectionPtr& connection);

  const bool is_configured_;
  bool has_roles_;
};

}  // namespace muster::grid::ice
