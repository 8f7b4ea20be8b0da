#pragma once

#include <memory>
#include <string>

#include <Glacier2/Session.h>

#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// Makes sessions for the clients of a Glacier2 router (`Glacier2.SessionManager`). The router authenticates the
/// users, and this servant trusts every caller. So the servant has its own endpoints, and exists only if they are set.
class session_manager final : public Glacier2::SessionManager {
 public:
  session_manager(std::shared_ptr<session_host> host, registry::session::session_kind kind,
                  Ice::ObjectAdapterPtr adapter)
      : host_{std::move(host)}, kind_{kind}, adapter_{std::move(adapter)} {}

  void createAsync(std::string user, std::shared_ptr<Glacier2::SessionControlPrx> control,
                   std::function<void(const std::shared_ptr<Glacier2::SessionPrx>&)> response,
                   std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;

 private:
  const std::shared_ptr<session_host> host_;
  const registry::session::session_kind kind_;
  const Ice::ObjectAdapterPtr adapter_;
};

/// Makes sessions for clients that a Glacier2 router has authenticated by their certificate
/// (`Glacier2.SSLSessionManager`). Like `session_manager`, it trusts every caller.
class ssl_session_manager final : public Glacier2::SSLSessionManager {
 public:
  ssl_session_manager(std::shared_ptr<session_host> host, registry::session::session_kind kind,
                      Ice::ObjectAdapterPtr adapter)
      : host_{std::move(host)}, kind_{kind}, adapter_{std::move(adapter)} {}

  void createAsync(Glacier2::SSLInfo info, std::shared_ptr<Glacier2::SessionControlPrx> control,
                   std::function<void(const std::shared_ptr<Glacier2::SessionPrx>&)> response,
                   std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;

 private:
  const std::shared_ptr<session_host> host_;
  const registry::session::session_kind kind_;
  const Ice::ObjectAdapterPtr adapter_;
};

}  // namespace muster::grid::ice
