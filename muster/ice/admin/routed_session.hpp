#pragma once

#include <memory>
#include <string>

#include "muster/ice/admin/connection_watch.hpp"
#include "muster/ice/admin/filter_updates.hpp"
#include "muster/registry/service.hpp"

namespace muster::ice {

/// The Glacier2 router that has asked for a session.
struct session_router {
  Ice::ConnectionPtr connection{};
  std::shared_ptr<Glacier2::SessionControlPrx> control{};  ///< null if the router has no server endpoints
  duration check_interval{};
};

/// Ties a session to its router. Only the router sees all of the client's requests, and it destroys the session when
/// the client is gone. So the session lives as long as the router keeps it:
///
/// - The router's `SessionControl` (its control) is pinged after each `check_interval` without a request, and when the
///   router's connection closes. Two failures in a row end the session.
/// - Without a control, the session ends if the router's connection closes and no request comes on another connection
///   in time: within `check_interval`, or within 24 hours after a graceful close.
///
/// All member functions but `handle_request` must be called on the strand. None of them waits for the router.
class routed_session : public std::enable_shared_from_this<routed_session> {
 public:
  /// `service` and `log` must live until Ice's run time has made its last callback.
  struct ports {
    registry::service& service;
    event_log& log;
    std::shared_ptr<connection_watch> watch;
  };

  routed_session(ports dependencies, session::session_id id, std::string user, const session_router& router);

  /// Records a request from the router: renews the session, and watches the request's connection.
  void record_request(const Ice::ConnectionPtr& connection);
  /// Like `record_request`, but any thread may call it.
  void handle_request(const Ice::ConnectionPtr& connection);
  /// Called after each `check_interval` without a request.
  void handle_session_timeout();
  void handle_ended();

  /// From the next `update_filters` on, the router lets the client call only `permanent_entries` and what the
  /// session has allocated.
  void enable_filters(session::filter_entries permanent_entries);
  /// See `filter_updates::update`. Without filters it succeeds immediately. A failure ends the session.
  void update_filters(filter_updates::update_done done);

 private:
  void handle_closed(const Ice::ConnectionPtr& connection);
  void ping();
  /// `failure` is empty if the ping has succeeded.
  void handle_ping_outcome(const std::string& failure);
  void give_up(event warning, const std::string& reason);
  [[nodiscard]] executor& strand() const noexcept { return ports_.service.sessions().strand(); }

  const ports ports_;
  const session::session_id id_;
  const std::string user_;
  const std::shared_ptr<Glacier2::SessionControlPrx> control_;
  const duration check_interval_;
  std::shared_ptr<filter_updates> filters_;
  Ice::ConnectionPtr connection_;      ///< carried the router's last request; null once it has closed
  instant give_up_at_{instant_never};  ///< used only without a control
  bool is_pinging_{false};
  bool has_missed_ping_{false};
  bool has_ended_{false};
};

}  // namespace muster::ice
