#include "muster/grid/ice/admin/connection_watch.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace muster::grid::ice {
namespace {

constexpr duration renewal_interval_max = std::chrono::seconds{5};

void send_heartbeat(const Ice::ConnectionPtr& connection) {
  try {
    connection->heartbeatAsync([](const std::exception_ptr&) {});
  } catch (const Ice::CommunicatorDestroyedException&) {
    // Ignore the failed heartbeat: the communicator has been destroyed, which closes the connection.
  }
}

}  // namespace

void connection_watch::add_client(const Ice::ConnectionPtr& connection, registry::session::session_id id) {
  if (!add(connection, id, [&sessions = sessions_, id] { sessions.destroy(id, [](const result<void>&) {}); })) return;
  // Only the connection's first session gets here, so the connection is set up once.
  answer_heartbeats(connection);
  if (timeout_ == duration::zero()) return;
  // Ice would close an idle connection before the session times out. By default Ice would also send heartbeats on a
  // timer during a long dispatch, such as `allocateObjectById`. Switch off both behaviours.
  const auto original_acm = connection->getACM();
  const bool is_default_heartbeat = original_acm.heartbeat == Ice::ACMHeartbeat::HeartbeatOnDispatch;
  connection->setACM(Ice::nullopt, Ice::ACMClose::CloseOff,
                     is_default_heartbeat ? Ice::ACMHeartbeat::HeartbeatOff : original_acm.heartbeat);
  const mutex_guard lock{mutex_};
  connections_.at(connection).original_acm = original_acm;
}

void connection_watch::add_router(const Ice::ConnectionPtr& connection, registry::session::session_id id,
                                  std::function<void()> on_closed) {
  add(connection, id, std::move(on_closed));
}

bool connection_watch::add(const Ice::ConnectionPtr& connection, registry::session::session_id id,
                           std::function<void()> on_closed) {
  bool is_first = false;
  {
    const mutex_guard lock{mutex_};
    auto& callbacks = connections_[connection].on_closed;
    is_first = callbacks.empty();
    callbacks.emplace(id, std::move(on_closed));
  }
  // Ice calls this callback even if the connection is closed already, so no session misses the close.
  connection->setCloseCallback([weak = weak_from_this()](const Ice::ConnectionPtr& closed_connection) {
    if (const auto self = weak.lock()) self->handle_closed(closed_connection);
  });
  return is_first;
}

void connection_watch::remove(const Ice::ConnectionPtr& connection, registry::session::session_id id) {
  std::optional<Ice::ACM> original_acm;
  {
    const mutex_guard lock{mutex_};
    const auto found = connections_.find(connection);
    if (found == connections_.end()) return;
    found->second.on_closed.erase(id);
    if (!found->second.on_closed.empty()) return;
    original_acm = found->second.original_acm;
    connections_.erase(found);
  }
  if (original_acm) connection->setACM(Ice::nullopt, original_acm->close, original_acm->heartbeat);
}

void connection_watch::handle_request(const Ice::Current& current) {
  if (!current.con) return;
  // An Ice 3.8 client expects signs of life even without a session, so answer heartbeats from the first request on.
  if (current.requestId == 1) answer_heartbeats(current.con);
  // Send a heartbeat to show the client that the registry is alive. The reply to the request may come too late for that
  // purpose, and a oneway request has no reply.
  if (renew(current.con)) send_heartbeat(current.con);
}

void connection_watch::answer_heartbeats(const Ice::ConnectionPtr& connection) {
  connection->setHeartbeatCallback([weak = weak_from_this()](const Ice::ConnectionPtr& sender) {
    if (const auto self = weak.lock()) self->renew(sender);
    send_heartbeat(sender);
  });
}

bool connection_watch::renew(const Ice::ConnectionPtr& connection) {
  std::vector<registry::session::session_id> ids;
  {
    const mutex_guard lock{mutex_};
    const auto found = connections_.find(connection);
    if (found == connections_.end()) return false;
    const auto now = sessions_.now();
    if (now < found->second.next_renewal) return false;
    // Skip further renewals for up to `timeout_ / 8`. The client still gets its full `timeout_`, because a session
    // expires only 1.5 times `timeout_` after its last renewal.
    found->second.next_renewal =
        now + (timeout_ == duration::zero() ? renewal_interval_max : std::min(timeout_ / 8, renewal_interval_max));
    for (const auto& [id, callback] : found->second.on_closed) ids.push_back(id);
  }
  sessions_.renew(std::move(ids));
  return true;
}

void connection_watch::handle_closed(const Ice::ConnectionPtr& connection) {
  decltype(connection_state::on_closed) callbacks;
  {
    const mutex_guard lock{mutex_};
    const auto found = connections_.find(connection);
    if (found != connections_.end()) callbacks.swap(found->second.on_closed);
  }
  for (const auto& [id, callback] : callbacks) callback();
}

}  // namespace muster::grid::ice
