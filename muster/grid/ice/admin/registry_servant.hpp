#pragma once

#include <memory>
#include <string>

#include <IceGrid/Registry.h>

#include "muster/grid/ice/admin/permissions.hpp"
#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// Serves `IceGrid::Registry`, which makes sessions. The object is named `Registry` on the master, and
/// `Registry-<replica>` in any role.
class registry_servant final : public IceGrid::Registry, public std::enable_shared_from_this<registry_servant> {
 public:
  registry_servant(std::shared_ptr<session_host> host, permissions_verifiers verifiers, Ice::ObjectAdapterPtr adapter)
      : host_{std::move(host)}, verifiers_{std::move(verifiers)}, adapter_{std::move(adapter)} {}

  using exception_callback = std::function<void(std::exception_ptr)>;
  using client_session_reply = std::function<void(const std::shared_ptr<IceGrid::SessionPrx>&)>;
  using admin_session_reply = std::function<void(const std::shared_ptr<IceGrid::AdminSessionPrx>&)>;

  void createSessionAsync(std::string user, std::string password, client_session_reply response,
                          exception_callback exception, const Ice::Current& current) override;
  void createAdminSessionAsync(std::string user, std::string password, admin_session_reply response,
                               exception_callback exception, const Ice::Current& current) override;
  void createSessionFromSecureConnectionAsync(client_session_reply response, exception_callback exception,
                                              const Ice::Current& current) override;
  void createAdminSessionFromSecureConnectionAsync(admin_session_reply response, exception_callback exception,
                                                   const Ice::Current& current) override;
  void getSessionTimeoutAsync(std::function<void(int)> response, exception_callback exception,
                              const Ice::Current& current) const override;
  void getACMTimeoutAsync(std::function<void(int)> response, exception_callback exception,
                          const Ice::Current& current) const override;

 private:
  using open_done = session_host::open_done;

  /// Only the master makes client sessions. On a slave, this function passes a denial to `exception` and returns false.
  [[nodiscard]] bool accepts_client_sessions(const exception_callback& exception) const;
  void open_by_password(registry::session::session_kind kind, const std::shared_ptr<permissions_verifier>& verifier,
                        const std::string& user, const std::string& password, open_done on_opened,
                        exception_callback on_failed, const Ice::Current& current);
  void open_by_certificate(registry::session::session_kind kind,
                           const std::shared_ptr<ssl_permissions_verifier>& verifier, open_done on_opened,
                           exception_callback on_failed, const Ice::Current& current);
  void handle_verdict(const result<verdict>& decision, session_host::open_request request, open_done on_opened,
                      const exception_callback& on_failed);

  const std::shared_ptr<session_host> host_;
  const permissions_verifiers verifiers_;
  const Ice::ObjectAdapterPtr adapter_;
};

}  // namespace muster::grid::ice
