#include "muster/grid/ice/admin/registry_servant.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"

namespace muster::grid::ice {
namespace {

std::string no_verifier_message(registry::session::session_kind kind, bool is_ssl) {
  const bool is_admin = kind == registry::session::session_kind::admin;
  return fmt::format(
      "no {}{}permissions verifier configured, use the property\n`IceGrid.Registry.{}{}PermissionsVerifier' "
      "to configure\na permissions verifier.",
      is_ssl ? "ssl " : "", is_admin ? "admin " : "", is_admin ? "Admin" : "", is_ssl ? "SSL" : "");
}

template <typename Proxy>
session_host::open_done reply_as(std::function<void(const std::shared_ptr<Proxy>&)> response) {
  return [response = std::move(response)](const std::shared_ptr<Ice::ObjectPrx>& session) {
    response(Ice::uncheckedCast<Proxy>(session));
  };
}

}  // namespace

bool registry_servant::accepts_client_sessions(const exception_callback& exception) const {
  if (host_->runtime().current()->role == replication::role::master) return true;
  const auto master_name = host_->runtime().current()->last_master_name;
  exception(to_permission_denied(fmt::format("client session creation is only allowed with the master registry{}",
                                             master_name.empty() ? "." : fmt::format(", replica '{}'.", master_name))));
  return false;
}

void registry_servant::createSessionAsync(std::string user, std::string password, client_session_reply response,
                                          exception_callback exception, const Ice::Current& current) {
  auto on_failed = host_->with_denial_trace(registry::session::session_kind::client, user, std::move(exception));
  if (!accepts_client_sessions(on_failed)) return;
  open_by_password(registry::session::session_kind::client, verifiers_.client, user, password,
                   reply_as<IceGrid::SessionPrx>(std::move(response)), std::move(on_failed), current);
}

void registry_servant::createAdminSessionAsync(std::string user, std::string password, admin_session_reply response,
                                               exception_callback exception, const Ice::Current& current) {
  constexpr auto kind = registry::session::session_kind::admin;
  auto on_opened = reply_as<IceGrid::AdminSessionPrx>(std::move(response));
  auto on_failed = host_->with_denial_trace(kind, user, std::move(exception));
  const auto state = host_->runtime().current();
  const auto& tokens = state->view.state.tokens();
  if (verifiers_.admin || tokens.empty()) {
    return open_by_password(kind, verifiers_.admin, user, password, std::move(on_opened), std::move(on_failed),
                            current);
  }
  const auto* token = tokens.get(daemon::hash_of_token(password));
  if (token == nullptr || token->content.right != "admin") {
    return on_failed(to_permission_denied("the password must be a token with the right 'admin'"));
  }
  // Use the token's name as the session's user, because the caller can claim any user name.
  host_->open({kind, token->content.name, adapter_, /*owner=*/{current.con, /*certificate=*/{}}, /*router=*/{},
               token->content.hash},
              std::move(on_opened), std::move(on_failed));
}

void registry_servant::createSessionFromSecureConnectionAsync(client_session_reply response,
                                                              exception_callback exception,
                                                              const Ice::Current& current) {
  auto on_failed =
      host_->with_denial_trace(registry::session::session_kind::client, subject_of(current.con), std::move(exception));
  if (!accepts_client_sessions(on_failed)) return;
  open_by_certificate(registry::session::session_kind::client, verifiers_.client_ssl,
                      reply_as<IceGrid::SessionPrx>(std::move(response)), std::move(on_failed), current);
}

void registry_servant::createAdminSessionFromSecureConnectionAsync(admin_session_reply response,
                                                                   exception_callback exception,
                                                                   const Ice::Current& current) {
  open_by_certificate(
      registry::session::session_kind::admin, verifiers_.admin_ssl,
      reply_as<IceGrid::AdminSessionPrx>(std::move(response)),
      host_->with_denial_trace(registry::session::session_kind::admin, subject_of(current.con), std::move(exception)),
      current);
}

void registry_servant::open_by_password(registry::session::session_kind kind,
                                        const std::shared_ptr<permissions_verifier>& verifier, const std::string& user,
                                        const std::string& password, open_done on_opened, exception_callback on_failed,
                                        const Ice::Current& current) {
  if (!verifier) {
    on_failed(to_permission_denied(no_verifier_message(kind, /*is_ssl=*/false)));
    return;
  }
  if (user.empty()) {
    on_failed(to_permission_denied("empty user id"));
    return;
  }
  session_host::open_request request{kind, user, adapter_, /*owner=*/{current.con, /*certificate=*/{}}};
  const auto self = shared_from_this();
  verifier->check(
      user, password, current.ctx,
      [self, request = std::move(request), on_opened = std::move(on_opened), on_failed = std::move(on_failed)](
          const result<verdict>& decision) { self->handle_verdict(decision, request, on_opened, on_failed); });
}

void registry_servant::open_by_certificate(registry::session::session_kind kind,
                                           const std::shared_ptr<ssl_permissions_verifier>& verifier,
                                           open_done on_opened, exception_callback on_failed,
                                           const Ice::Current& current) {
  if (!verifier) {
    on_failed(to_permission_denied(no_verifier_message(kind, /*is_ssl=*/true)));
    return;
  }
  auto info = ssl_info_of(current.con);
  if (!info) {
    on_failed(to_permission_denied("not ssl connection"));
    return;
  }
  // The user's name is the subject of the certificate.
  auto user = subject_of(current.con);
  if (user.empty() && kind == registry::session::session_kind::client) {
    on_failed(to_permission_denied("empty user DN"));
    return;
  }
  session_host::open_request request{kind, std::move(user), adapter_, /*owner=*/{current.con, /*certificate=*/{}}};
  const auto self = shared_from_this();
  verifier->authorise(
      *info, current.ctx,
      [self, request = std::move(request), on_opened = std::move(on_opened), on_failed = std::move(on_failed)](
          const result<verdict>& decision) { self->handle_verdict(decision, request, on_opened, on_failed); });
}

void registry_servant::handle_verdict(const result<verdict>& decision, session_host::open_request request,
                                      open_done on_opened, const exception_callback& on_failed) {
  if (!decision) {
    host_->log().write(event{severity::warning, "permissions_verifier_failed"}
                           .with("user", request.user)
                           .with("message", "the login was denied, because the permissions verifier failed: " +
                                                decision.error().message));
    on_failed(to_permission_denied("internal server error"));
    return;
  }
  if (!decision->is_allowed) {
    on_failed(to_permission_denied(decision->reason));
    return;
  }
  host_->open(std::move(request), std::move(on_opened), on_failed);
}

void registry_servant::getSessionTimeoutAsync(std::function<void(int)> response, exception_callback,
                                              const Ice::Current&) const {
  const auto& timeout = host_->settings().sessions.session_timeout;
  response(timeout ? static_cast<int>(timeout->count()) : 0);
}

void registry_servant::getACMTimeoutAsync(std::function<void(int)> response, exception_callback,
                                          const Ice::Current& current) const {
  response(current.con ? current.con->getACM().timeout : 0);
}

}  // namespace muster::grid::ice
