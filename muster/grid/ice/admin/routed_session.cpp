#include "muster/grid/ice/admin/routed_session.hpp"

#include <chrono>
#include <utility>

#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

/// How long a session survives after its Glacier2 router has closed the connection gracefully. It is long because an
/// Ice 3.8 router closes a connection that has been idle for some minutes, even if it still has clients.
constexpr duration timeout_after_graceful_close = std::chrono::hours{24};

// Returns false if the connection broke with a `SocketException`. Every other reason for closing counts as graceful.
// `throwException` rethrows that reason.
bool was_closed_gracefully(const Ice::ConnectionPtr& connection) {
  try {
    connection->throwException();
  } catch (const Ice::LocalException& cause) {
    return dynamic_cast<const Ice::SocketException*>(&cause) == nullptr;
  }
  return true;
}

// Asks the Glacier2 router to end its own session with the client. Failures are ignored.
void destroy_router_session(const std::shared_ptr<Glacier2::SessionControlPrx>& control) {
  try {
    if (control) control->destroyAsync([] {}, [](const std::exception_ptr&) {});
  } catch (const Ice::CommunicatorDestroyedException&) {
    // Ignore the exception: this replica is shutting down, which the router will notice when its next request fails.
  }
}

}  // namespace

routed_session::routed_session(ports dependencies, registry::session::session_id id, std::string user,
                               const session_router& router)
    : ports_{std::move(dependencies)},
      id_{id},
      user_{std::move(user)},
      control_{router.control},
      check_interval_{router.check_interval} {}

// --- The router's connection ---

void routed_session::handle_request(const Ice::ConnectionPtr& connection) {
  // If the strand's queue is full, this request is not recorded. A later one will be.
  (void)strand().try_post([self = shared_from_this(), connection] { self->record_request(connection); });
}

void routed_session::record_request(const Ice::ConnectionPtr& connection) {
  if (has_ended_) return;
  ports_.runtime.sessions().renew({id_});
  has_missed_ping_ = false;
  give_up_at_ = instant_never;
  if (!connection || connection == connection_) return;
  ports_.watch->remove(std::exchange(connection_, connection), id_);
  try {
    ports_.watch->add_router(connection, id_, [self = shared_from_this(), connection] {
      self->strand().post([self, connection] { self->handle_closed(connection); });
    });
  } catch (const Ice::CommunicatorDestroyedException&) {
    // Ignore the exception: this replica is shutting down, which ends the session anyway.
  }
}

void routed_session::handle_closed(const Ice::ConnectionPtr& connection) {
  if (connection != connection_) return;
  ports_.watch->remove(std::exchange(connection_, nullptr), id_);
  if (control_) return ping();
  give_up_at_ = strand().now() + (was_closed_gracefully(connection) ? timeout_after_graceful_close : check_interval_);
  ports_.runtime.sessions().renew({id_});
}

// --- Checks that the router still has the session ---

void routed_session::handle_session_timeout() {
  if (control_) return ping();
  if (strand().now() >= give_up_at_) {
    give_up(event{severity::warning, "router_lost"},
            "the router's connection has closed, and the router did not reconnect");
  }
}

void routed_session::ping() {
  if (std::exchange(is_pinging_, true)) return;
  const auto report = [self = shared_from_this()](const std::string& failure) {
    self->strand().post([self, failure] { self->handle_ping_outcome(failure); });
  };
  const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(check_interval_);
  try {
    control_->ice_invocationTimeout(static_cast<int>(timeout.count()))
        ->ice_pingAsync([report] { report({}); },
                        [report](const std::exception_ptr& exception) { report(muster::ice::to_text(exception)); });
  } catch (const Ice::LocalException&) {
    report(muster::ice::to_text(std::current_exception()));
  }
}

void routed_session::handle_ping_outcome(const std::string& failure) {
  is_pinging_ = false;
  const bool has_missed_before = std::exchange(has_missed_ping_, !failure.empty());
  if (failure.empty() || has_ended_) return;
  // Try once more: perhaps the first ping failed just because it used an old connection that had broken.
  if (!has_missed_before) return ping();
  give_up(event{severity::warning, "router_lost"}, "two pings of the session at the router have failed: " + failure);
}

void routed_session::give_up(event warning, const std::string& reason) {
  if (std::exchange(has_ended_, true)) return;
  ports_.log.write(
      warning.with("user", user_).with("message", "a session through Glacier2 was closed, because " + reason));
  ports_.runtime.sessions().destroy(id_, [](const result<void>&) {});
  destroy_router_session(control_);
}

void routed_session::handle_ended() {
  has_ended_ = true;
  ports_.watch->remove(std::exchange(connection_, nullptr), id_);
  // A client can destroy this session but keep its session with the router. The client must then lose access to
  // the objects that it had allocated, so remove them from the router's filters.
  update_filters(/*done=*/{});
}

// --- Filters ---

void routed_session::enable_filters(registry::session::filter_entries permanent_entries) {
  if (!control_) {
    ports_.log.write(event{severity::warning, "router_without_filters"}
                         .with("user", user_)
                         .with("message",
                               "the registry cannot set the Glacier2 router's filters, so this session is not "
                               "filtered; set Glacier2.Server.Endpoints at its router"));
    return;
  }
  filter_updates::ports filter_ports{
      .strand = strand(),
      .control = control_,
      .allocated_entries = [&runtime = ports_.runtime,
                            id = id_] { return runtime.allocation_service().allowed_entries_of(id); },
      .on_failed =
          [weak = weak_from_this()](const error& cause) {
            if (const auto self = weak.lock()) {
              self->give_up(event{severity::warning, "router_filter_failed"}, cause.message);
            }
          },
  };
  filters_ = std::make_shared<filter_updates>(std::move(filter_ports), std::move(permanent_entries));
}

void routed_session::update_filters(filter_updates::update_done done) {
  if (filters_) return filters_->update(std::move(done));
  if (done) done({});
}

}  // namespace muster::grid::ice
