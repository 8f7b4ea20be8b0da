#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include <Ice/Ice.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/registry/clients/session_registry.hpp"

namespace muster::grid::ice {

/// Keeps sessions alive while their clients are active, and tracks which sessions use which connection. Ice allows only
/// one close callback and one heartbeat callback on a connection, but many sessions may share the connection. So this
/// class sets both callbacks on behalf of all those sessions.
///
/// Each request or heartbeat on a client's connection keeps all of its sessions alive, and the registry answers with
/// heartbeats. The registry must not send heartbeats on a timer: a client with `HeartbeatOnIdle` would then never find
/// the connection idle, and so never send a heartbeat itself.
class connection_watch : public std::enable_shared_from_this<connection_watch> {
 public:
  /// `sessions` must live until Ice's run time has made its last callback. A zero `timeout` means that sessions do not
  /// time out.
  connection_watch(registry::session_registry& sessions, duration timeout) : sessions_{sessions}, timeout_{timeout} {}

  // Call the next three functions only on the registry's strand.
  /// Adds a session whose client is connected directly. The session ends when the connection closes.
  void add_client(const Ice::ConnectionPtr& connection, registry::session::session_id id);
  /// Adds a session whose client is behind a Glacier2 router. `on_closed` is called on one of Ice's threads when the
  /// router's connection closes, and must not block.
  void add_router(const Ice::ConnectionPtr& connection, registry::session::session_id id,
                  std::function<void()> on_closed);
  void remove(const Ice::ConnectionPtr& connection, registry::session::session_id id);

  /// Counts a client's request as a sign of life. Any thread may call it.
  void handle_request(const Ice::Current& current);
  /// Counts a client's reply as a sign of life, for example after the registry has called its observer. A client with
  /// `HeartbeatOnIdle` postpones its next heartbeat whenever it sends a reply or a request.
  void handle_answer(const Ice::ConnectionPtr& connection) { renew(connection); }

 private:
  struct connection_state {
    std::map<registry::session::session_id, std::function<void()>> on_closed;
    std::optional<Ice::ACM> original_acm;  ///< set while this class overrides the connection's ACM settings
    instant next_renewal{};
  };

  /// Adds a session. Returns whether it is the connection's only session.
  bool add(const Ice::ConnectionPtr& connection, registry::session::session_id id, std::function<void()> on_closed);
  void answer_heartbeats(const Ice::ConnectionPtr& connection);
  /// Restarts the timeouts of the connection's sessions. Returns false if the connection has no sessions, or if
  /// `next_renewal` has not come yet.
  bool renew(const Ice::ConnectionPtr& connection);
  void handle_closed(const Ice::ConnectionPtr& connection);

  registry::session_registry& sessions_;
  const duration timeout_;
  checked_mutex mutex_;  // A thread that holds it takes no other lock and calls no callback.
  std::map<Ice::ConnectionPtr, connection_state> connections_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
