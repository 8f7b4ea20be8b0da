#pragma once

#include <memory>

#include <Ice/Proxy.h>

#include "muster/base/result.hpp"

namespace muster::ice {

/// Keeps a command from sending its password to a machine that only poses as a replica. The grid has roles if
/// `Muster.Tls.RequireRoles` says so, or, without that property, once a peer has shown a certificate with a role.
class login_guard {
 public:
  explicit login_guard(const Ice::Communicator& communicator);

  /// Call it after the locator has answered. That may be an agent's, which has no TLS.
  void note_locator(const Ice::ObjectPrx& locator);
  /// Where the grid has roles, the result is bound to a connection with a server's certificate. Otherwise it is
  /// `registry`. Fails with `unavailable`, and throws like `ice_getConnection`.
  [[nodiscard]] result<std::shared_ptr<Ice::ObjectPrx>> check(const std::shared_ptr<Ice::ObjectPrx>& registry);

 private:
  void note(const Ice::ConnectionPtr& connection);

  const bool is_told_;
  bool has_roles_;
};

}  // namespace muster::ice
