#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <Ice/Ice.h>

#include "muster/grid/ice/admin/api_servant.hpp"
#include "muster/grid/ice/admin/connection_watch.hpp"
#include "muster/grid/ice/admin/owned_object.hpp"
#include "muster/grid/ice/admin/routed_session.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/registry/admin/administration.hpp"

namespace muster::grid::ice {

class admin_router;

/// Makes sessions and serves their Ice objects. When a session ends, for whatever reason, its objects are removed. Any
/// thread may call the member functions, and they never block.
class session_host : public std::enable_shared_from_this<session_host> {
 public:
  session_host(const servant_context& context, std::shared_ptr<registry::administration> administration);

  struct open_request {
    registry::session::session_kind kind{};
    std::string user;
    Ice::ObjectAdapterPtr adapter;  ///< serves the session's objects
    session_owner owner;            ///< the connection or Glacier2 router that may call the session's objects
    std::optional<session_router> router{};
    std::string token_hash{};  ///< if set, the session ends when this token is removed
  };
  /// `open_done` receives the session's proxy. `exception_callback` receives the exception for the remote caller.
  using open_done = std::function<void(const std::shared_ptr<Ice::ObjectPrx>& session)>;
  using exception_callback = std::function<void(std::exception_ptr)>;

  /// Makes a session. Calls one of the two callbacks once, on the strand or within this call.
  void open(open_request request, open_done on_opened, exception_callback on_failed);

  /// Wraps `on_failed`. If `Trace.Session` is on, the wrapper first logs why the user is denied a session.
  [[nodiscard]] exception_callback with_denial_trace(registry::session::session_kind kind, const std::string& user,
                                                     exception_callback on_failed);

  /// Wraps `servant`, so that each request to it keeps alive the sessions of the connection on which the request came.
  [[nodiscard]] std::shared_ptr<Ice::Object> with_keep_alive(std::shared_ptr<Ice::Object> servant) const;

  [[nodiscard]] const std::shared_ptr<connection_watch>& connections() const noexcept { return watch_; }
  [[nodiscard]] registry::replica_runtime& runtime() const noexcept { return runtime_; }
  [[nodiscard]] registry::session_registry& sessions() const noexcept { return runtime_.sessions(); }
  [[nodiscard]] registry::administration& administration() const noexcept { return *administration_; }
  [[nodiscard]] const daemon::registry_settings& settings() const noexcept { return settings_; }
  [[nodiscard]] const Ice::CommunicatorPtr& communicator() const noexcept { return communicator_; }
  /// The servant that forwards requests to `Ice.Admin` objects. It is not a Glacier2 router.
  [[nodiscard]] admin_router& router() const noexcept { return *router_; }
  [[nodiscard]] const Ice::ObjectAdapterPtr& server_adapter() const noexcept { return server_adapter_; }
  [[nodiscard]] executor& background() const noexcept { return background_; }
  /// Resolves indirect proxies that this process calls.
  [[nodiscard]] const std::shared_ptr<Ice::LocatorPrx>& locator() const noexcept { return locator_; }
  [[nodiscard]] event_log& log() const noexcept { return log_; }
  /// The configured timeout for idle sessions, or zero if there is none.
  [[nodiscard]] duration session_timeout() const;
  /// Adds the facet `api_facet`, served by `handler`, to each administrative session. Call this before the object
  /// adapters take requests.
  void offer_api(api_handler handler) { api_ = std::move(handler); }

 private:
  struct session_objects;
  struct session_state;

  void begin(session_state& state, const open_done& on_opened, const exception_callback& on_failed);
  void end(session_state& state);
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> add_objects(const registry::requester& session,
                                                            const open_request& request, session_objects& objects);
  void trace(std::string_view event_name, registry::session::session_kind kind, const std::string& user) const;

  const daemon::registry_settings& settings_;
  const Ice::CommunicatorPtr communicator_;
  registry::replica_runtime& runtime_;
  const std::shared_ptr<registry::administration> administration_;
  const std::shared_ptr<admin_router> router_;
  const Ice::ObjectAdapterPtr server_adapter_;
  executor& background_;
  const std::shared_ptr<Ice::LocatorPrx> locator_;
  event_log& log_;
  const std::shared_ptr<connection_watch> watch_;
  api_handler api_;
};

}  // namespace muster::grid::ice
