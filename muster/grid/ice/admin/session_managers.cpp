#include "muster/grid/ice/admin/session_managers.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <IceSSL/IceSSL.h>

#include "muster/grid/ice/admin/admin_exceptions.hpp"

namespace muster::grid::ice {
namespace {

using session_reply = std::function<void(const std::shared_ptr<Glacier2::SessionPrx>&)>;
using failure_callback = std::function<void(std::exception_ptr)>;

// After this time without a request in a session, the registry checks that the Glacier2 router still has the session.
// Applies if the registry has no session timeout.
constexpr duration default_check_interval = std::chrono::seconds{30};

session_owner router_as_owner(const Ice::Current& current) {
  auto address_text = muster::ice::remote_address(current.con);
  // Include the client's address, which the router passes on if it has `Glacier2.AddConnectionContext` set.
  const auto host = current.ctx.find("_con.remoteAddress");
  const auto port = current.ctx.find("_con.remotePort");
  if (host != current.ctx.end() && port != current.ctx.end()) {
    address_text = fmt::format("{}:{} via {}", host->second, port->second, address_text);
  }
  return {/*connection=*/nullptr, muster::ice::peer_certificate(current.con), std::move(address_text)};
}

std::exception_ptr cannot_create(const std::string& reason) {
  return std::make_exception_ptr(Glacier2::CannotCreateSessionException{reason});
}

void open_routed_session(const std::shared_ptr<session_host>& host, session_host::open_request request,
                         session_reply response, failure_callback exception) {
  host->open(
      std::move(request),
      [response = std::move(response)](const std::shared_ptr<Ice::ObjectPrx>& session) {
        response(Ice::uncheckedCast<Glacier2::SessionPrx>(session));
      },
      [exception = std::move(exception)](const std::exception_ptr& cause) {
        exception(cannot_create(to_denial_text(cause)));
      });
}

// Asks the Glacier2 router for its session timeout, and then opens the session. This function runs on a dispatch
// thread, which must not block, so it asks asynchronously. The router's answer also proves that its `SessionControl` is
// reachable. The registry later pings that object to check that the session is still in use.
void query_router_then_open_session(const std::shared_ptr<session_host>& host, session_host::open_request request,
                                    session_router router, session_reply response, failure_callback exception) {
  exception = host->with_denial_trace(request.kind, request.user, std::move(exception));
  router.check_interval = host->session_timeout() > duration::zero() ? host->session_timeout() : default_check_interval;
  if (!router.control) {
    request.router = std::move(router);
    open_routed_session(host, std::move(request), std::move(response), std::move(exception));
    return;
  }
  const auto on_failed = std::make_shared<failure_callback>(std::move(exception));
  const auto timeout_ms = static_cast<int>(host->settings().requests.verifier_timeout.count());
  try {
    router.control = router.control->ice_locator(host->locator())->ice_invocationTimeout(timeout_ms);
    router.control->getSessionTimeoutAsync(
        [host, request = std::move(request), router, response = std::move(response), on_failed](int seconds) mutable {
          const duration router_timeout = std::chrono::seconds{seconds};
          if (seconds > 0) router.check_interval = std::min(router.check_interval, router_timeout);
          request.router = router;
          open_routed_session(host, std::move(request), std::move(response), *on_failed);
        },
        [on_failed](const std::exception_ptr& cause) {
          (*on_failed)(cannot_create("the router did not report its session timeout: " + to_denial_text(cause)));
        });
  } catch (const Ice::LocalException&) {
    (*on_failed)(cannot_create(to_denial_text(std::current_exception())));
  }
}

// The subject of the client's certificate, which the router passes on. Empty without a certificate.
result<std::string> subject_in(const Glacier2::SSLInfo& info) {
  if (info.certs.empty()) return {};
  try {
    return static_cast<std::string>(IceSSL::Certificate::decode(info.certs.front())->getSubjectDN());
  } catch (const IceUtil::Exception&) {
    return fail(errc::invalid_argument,
                "the client's certificate, as passed on by the Glacier2 router, cannot be read");
  }
}

}  // namespace

void session_manager::createAsync(std::string user, std::shared_ptr<Glacier2::SessionControlPrx> control,
                                  session_reply response, failure_callback exception, const Ice::Current& current) {
  query_router_then_open_session(host_, {kind_, std::move(user), adapter_, router_as_owner(current), /*router=*/{}},
                                 {current.con, std::move(control)}, std::move(response), std::move(exception));
}

void ssl_session_manager::createAsync(Glacier2::SSLInfo info, std::shared_ptr<Glacier2::SessionControlPrx> control,
                                      session_reply response, failure_callback exception, const Ice::Current& current) {
  auto user = subject_in(info);
  if (!user || (user->empty() && kind_ == registry::session::session_kind::client)) {
    const auto on_failed = host_->with_denial_trace(kind_, "", std::move(exception));
    on_failed(cannot_create(user ? "empty user DN" : user.error().message));
    return;
  }
  query_router_then_open_session(host_, {kind_, *std::move(user), adapter_, router_as_owner(current), /*router=*/{}},
                                 {current.con, std::move(control)}, std::move(response), std::move(exception));
}

}  // namespace muster::grid::ice
