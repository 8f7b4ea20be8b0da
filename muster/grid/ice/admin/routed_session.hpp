#pragma once

#include <memory>
#include <string>

#include "muster/grid/ice/admin/connection_watch.hpp"
#include "muster/grid/ice/admin/filter_updates.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// The Glacier2 router that has asked for a session.
struct session_router {
  Ice::ConnectionPtr connection{};
  std::shared_ptr<Glacier2::SessionControlPrx> control{};  ///< null if the router has no server endpoints
  duration check_interval{};
};

/// A session that was made through a Glacier2 router. The router destroys the session when the client is gone. The
/// replica sees only some of the client's requests, so it checks on the router instead of the client:
///
/// - If the router has passed a `SessionControl`, the replica pings that object after each `check_interval` without a
///   request, and when the router's connection closes. Two failed pings in a row end the session.
/// - Otherwise the session ends `check_interval` after the router's connection has closed (24 hours after a graceful
///   close). A request on a new connection cancels this deadline.
///
/// All member functions but `handle_request` must be called on the strand. None of them waits for the router.
class routed_session : public std::enable_shared_from_this<routed_session> {
 public:
  /// This object's dependencies. `runtime` and `log` must live until Ice has run its last callback.
  struct ports {
    registry::replica_runtime& runtime;
    event_log& log;
    std::shared_ptr<connection_watch> watch;
  };

  routed_session(ports dependencies, registry::session::session_id id, std::string user, const session_router& router);

  /// Records a request from the router: renews the session, and watches the request's connection.
  void record_request(const Ice::ConnectionPtr& connection);
  /// Only posts `record_request` to the strand, so any thread may call it.
  void handle_request(const Ice::ConnectionPtr& connection);
  /// Pings the Glacier2 router or, if there is no `SessionControl` to ping, ends the session once `give_up_at_` has
  /// passed. Called after each `check_interval` without a request.
  void handle_session_timeout();
  void handle_ended();

  /// Restricts the client to the objects that `permanent_entries` match and those that the session has allocated.
  /// The restriction reaches the router with the next `update_filters`.
  void enable_filters(registry::session::filter_entries permanent_entries);
  /// Brings the router's filters up to date, and then calls `done`, which may be empty. A failure ends the session.
  /// If filters are not enabled, this function succeeds immediately.
  void update_filters(filter_updates::update_done done);

 private:
  void handle_closed(const Ice::ConnectionPtr& connection);
  void ping();
  /// Retries a failed ping of the router once, and then ends the session. `failure` is empty if the ping succeeded.
  void handle_ping_outcome(const std::string& failure);
  void give_up(event warning, const std::string& reason);
  [[nodiscard]] executor& strand() const noexcept { return ports_.runtime.strand(); }

  const ports ports_;
  const registry::session::session_id id_;
  const std::string user_;
  const std::shared_ptr<Glacier2::SessionControlPrx> control_;
  const duration check_interval_;
  std::shared_ptr<filter_updates> filters_;
  Ice::ConnectionPtr connection_;      ///< the connection of the router's last request; null once it has closed
  instant give_up_at_{instant_never};  ///< when the session ends; used only if `control_` is null
  bool is_pinging_{false};
  bool has_missed_ping_{false};
  bool has_ended_{false};
};

}  // namespace muster::grid::ice
