#include "muster/ice/transport/cluster_link.hpp"

#include <utility>

#include "muster/cluster/node_names.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/transport/node_certificate.hpp"
#include "muster/net/tls_dial.hpp"
#include "muster/net/tls_rejection.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::ice {
namespace {

/// How a connection ended.
enum class close_kind : std::uint8_t { graceful, broken };

close_kind close_kind_of(const Ice::ConnectionPtr& connection) {
  try {
    connection->throwException();
  } catch (const Ice::CloseConnectionException&) {
    return close_kind::graceful;
  } catch (const Ice::ConnectionManuallyClosedException&) {
    return close_kind::graceful;  // closed by this process
  } catch (const Ice::CommunicatorDestroyedException&) {
    return close_kind::graceful;
  } catch (const Ice::ObjectAdapterDeactivatedException&) {
    return close_kind::graceful;
  } catch (...) {
    return close_kind::broken;
  }
  return close_kind::graceful;
}

cluster::dial_plan::failure dial_failure_of(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const Ice::ConnectionRefusedException&) {
    return cluster::dial_plan::failure::refused;
  } catch (...) {
    return cluster::dial_plan::failure::no_answer;
  }
}

/// Watches a TLS handshake, to detect whether a connection failed because of a certificate. Ice's exception alone does
/// not show that the peer has rejected this node's certificate.
class handshake_watch {
 public:
  explicit handshake_watch(const config::endpoint_text& endpoint)
      : dial_{net::begin_tls_dial(endpoint.host.value_or(""), std::stoi(endpoint.port), /*host=*/{})},
        earlier_handshakes_{dial_ ? dial_->finished_handshakes.load() : 0},
        earlier_alerts_{dial_ ? dial_->certificate_alerts.load() : 0} {}

  [[nodiscard]] std::optional<error> rejection_behind(const error& failure) const {
    if (failure.code == errc::permission_denied) return net::peer_certificate_rejected(failure.message);
    if (!dial_) return std::nullopt;
    if (dial_->certificate_alerts != earlier_alerts_) return net::own_certificate_rejected("it sends a TLS alert");
    const bool is_lost = failure.code == errc::outcome_unknown;
    if (!is_lost || dial_->finished_handshakes == earlier_handshakes_) return std::nullopt;
    return net::own_certificate_rejected(net::closed_after_handshake);
  }

 private:
  std::shared_ptr<const net::tls_dial> dial_;
  unsigned earlier_handshakes_;
  unsigned earlier_alerts_;
};

/// The endpoints that Ice must try for `endpoint`. Ice resolves a host name itself and remembers nothing, so this looks
/// the name up too, and replaces it with its last addresses while lookups fail.
std::string endpoints_to_dial(const config::endpoint_text& endpoint) {
  const auto host = endpoint.host.value_or("");
  const auto last = os::last_lookup_of(host).value_or(os::resolution{});
  os::name_resolver{}.resolve(host, [](const os::resolution&) {});
  std::string out;
  for (const auto& one : last.is_confirmed || last.addresses.empty() ? std::vector{host} : last.addresses) {
    out += ':' + net::format_endpoint(endpoint.transport, one, endpoint.port);
  }
  return out;
}

void close_connection(const Ice::ConnectionPtr& connection, Ice::ConnectionClose mode) noexcept {
  if (connection) connection->close(mode);
}

}  // namespace

cluster_link::cluster_link(std::shared_ptr<net::link_context> context, Ice::CommunicatorPtr communicator,
                           std::string address, std::string_view endpoints, std::size_t in_flight_bytes_max,
                           std::function<void(const std::shared_ptr<cluster_link>&)> on_idle)
    : context_{std::move(context)},
      communicator_{std::move(communicator)},
      address_{std::move(address)},
      endpoints_{config::parse_endpoints(endpoints).value()},
      in_flight_bytes_max_{in_flight_bytes_max},
      on_idle_{std::move(on_idle)} {}

// --- sending ---

cluster_link::send_result cluster_link::send(const cluster::shared_frame& frame) {
  const std::size_t cost_bytes = frame->size() + flight_overhead_bytes;
  if (in_flight_bytes_.fetch_add(cost_bytes) + cost_bytes > in_flight_bytes_max_) {
    in_flight_bytes_.fetch_sub(cost_bytes);
    return send_result::refused;
  }
  bool should_connect = false;
  Ice::ConnectionPtr to_close;
  {
    const mutex_guard lock{mutex_};
    if (is_retired_ || is_closing_) {
      in_flight_bytes_.fetch_sub(cost_bytes);
      return is_closing_ ? send_result::accepted : send_result::retired;  // a closing link drops frames silently
    }
    queue_.push_back(frame);
    if (state_ == state::idle) {
      state_ = state::connecting;
      should_connect = true;
    } else if (state_ == state::open && close_reason_ == close_reason::none && is_heartbeat_overdue()) {
      close_reason_ = close_reason::silent;
      to_close = connection_;
    }
  }
  if (should_connect) {
    context_->add_connection();
    connect();
  } else if (to_close) {
    close_connection(to_close, Ice::ConnectionClose::Forcefully);
  } else {
    send_queued_frames();
  }
  return send_result::accepted;
}

void cluster_link::send_queued_frames() {
  mutex_lock lock{mutex_};
  if (is_sending_) return;
  is_sending_ = true;
  while (state_ == state::open && close_reason_ == close_reason::none && !queue_.empty()) {
    const cluster::shared_frame frame = std::move(queue_.front());
    queue_.pop_front();
    const auto proxy = proxy_;
    lock.unlock();
    transmit(*proxy, frame);
    lock.lock();
  }
  is_sending_ = false;
  const bool is_drained = is_closing_ && state_ == state::open && queue_.empty();
  const auto to_close = is_drained ? connection_ : nullptr;
  lock.unlock();
  close_connection(to_close, Ice::ConnectionClose::Gracefully);
}

void cluster_link::transmit(Muster::ClusterNodePrx& proxy, const cluster::shared_frame& frame) {
  const auto self = shared_from_this();
  const std::size_t size = frame->size();
  try {
    proxy.deliverAsync(
        to_range(*frame), /*response=*/nullptr,
        // If sending fails, count only the frame as lost. `handle_closed` reports the loss of the connection.
        [self, frame](const std::exception_ptr&) { self->count_lost(frame); },
        [self, size](bool /*sent_synchronously*/) { self->release_in_flight(size); });
  } catch (const Ice::LocalException&) {
    count_lost(frame);
  }
}

void cluster_link::release_in_flight(std::size_t frame_bytes) noexcept {
  in_flight_bytes_.fetch_sub(frame_bytes + flight_overhead_bytes);
}

void cluster_link::count_lost(const cluster::shared_frame& frame) {
  ++context_->counters.lost;
  release_in_flight(frame->size());
}

void cluster_link::count_all_lost(const std::deque<cluster::shared_frame>& frames) {
  for (const auto& frame : frames) count_lost(frame);
}

bool cluster_link::leads_to_self(const Ice::ConnectionPtr& connection) const {
  auto info = connection->getInfo();
  while (info->underlying) info = info->underlying;
  const auto ip = std::dynamic_pointer_cast<Ice::IPConnectionInfo>(info);
  return ip && context_->leads_to_self({ip->remoteAddress, ip->remotePort}, ip->localAddress);
}

cluster_link::close_reason cluster_link::reason_to_reject(const std::string& expected_name) const {
  if (expected_name.empty()) return close_reason::none;
  if (is_own_address_) return close_reason::own_address;
  return context_->is_secure && peer_name_ != cluster::stem_of(expected_name) ? close_reason::misnamed
                                                                              : close_reason::none;
}

void cluster_link::reject(const Ice::ConnectionPtr& connection, close_reason reason, const std::string& peer_name,
                          const std::string& expected_name) {
  if (reason == close_reason::own_address) {
    context_->report_own_address(address_, expected_name);
  } else {
    context_->report_misnamed(address_, peer_name, expected_name);
  }
  close_connection(connection, Ice::ConnectionClose::Forcefully);
}

bool cluster_link::is_heartbeat_overdue() const {
  const instant last_heartbeat{duration{last_heartbeat_.load(std::memory_order_relaxed)}};
  return context_->now() - last_heartbeat > context_->silence_timeout;
}

// --- the connection ---

void cluster_link::connect_if_idle() {
  {
    const mutex_guard lock{mutex_};
    if (is_retired_ || is_closing_ || state_ != state::idle) return;
    state_ = state::connecting;
  }
  context_->add_connection();
  connect();
}

void cluster_link::connect() {
  try_next_endpoint(std::make_shared<dial>(dial{.plan = context_->plan_dial(address_, endpoints_)}));
}

void cluster_link::try_next_endpoint(const std::shared_ptr<dial>& attempt) {
  const auto index = attempt->plan.current();
  if (!index) return handle_not_connected(*attempt);
  const config::endpoint_text& endpoint = endpoints_[*index];
  const auto self = shared_from_this();
  const auto on_failure = [self, attempt, watch = handshake_watch{endpoint}](const std::exception_ptr& exception) {
    if (!attempt->rejection) attempt->rejection = watch.rejection_behind(to_error(exception));
    self->handle_endpoint_failed(attempt, dial_failure_of(exception), to_text(exception));
  };
  try {
    const auto proxy = communicator_->stringToProxy("node -o" + endpoints_to_dial(endpoint))
                           ->ice_collocationOptimized(false)
                           // Use the address as the connection id, so that two addresses with a common endpoint do not
                           // share a connection.
                           ->ice_connectionId(address_)
                           ->ice_endpointSelection(Ice::EndpointSelectionType::Ordered);
    proxy->ice_getConnectionAsync(
        [self, attempt, index = *index](const Ice::ConnectionPtr& connection) {
          self->handle_connected(attempt, index, connection);
        },
        on_failure);
  } catch (const Ice::Exception&) {
    on_failure(std::current_exception());
  }
}

void cluster_link::handle_endpoint_failed(const std::shared_ptr<dial>& attempt, cluster::dial_plan::failure kind,
                                          std::string reason) {
  attempt->plan.handle_failure(kind);
  if (attempt->reason.empty()) attempt->reason = std::move(reason);
  try_next_endpoint(attempt);
}

void cluster_link::handle_connected(const std::shared_ptr<dial>& attempt, std::size_t endpoint,
                                    const Ice::ConnectionPtr& connection) {
  std::string peer_name;
  if (context_->is_secure) {
    if (auto name = node_name_in_certificate(connection)) peer_name = *std::move(name);
  }
  const bool is_own_address = leads_to_self(connection);
  if (context_->is_wrong_peer(address_, is_own_address, peer_name)) {
    close_connection(connection, Ice::ConnectionClose::Forcefully);
    return handle_endpoint_failed(attempt, cluster::dial_plan::failure::wrong_peer,
                                  "another node answers at this address");
  }
  last_heartbeat_ = context_->now().time_since_epoch().count();
  std::string expected_name;
  close_reason reason{};
  {
    const mutex_guard lock{mutex_};
    // Read the expected node name and set `state::open` under the same lock. If the name changes after this read,
    // `check_expected_node` then finds the link open and checks the connection against the new name.
    expected_name = context_->expected_name_at(address_);
    peer_name_ = peer_name;
    is_own_address_ = is_own_address;
    endpoint_ = endpoint;
    close_reason_ = reason = reason_to_reject(expected_name);
    if (reason == close_reason::none) context_->record_accepted(address_, endpoint_);
    connection_ = connection;
    proxy_ = Ice::uncheckedCast<Muster::ClusterNodePrx>(connection->createProxy({"node", ""})->ice_oneway());
    state_ = state::open;
  }
  ++context_->counters.connections;
  const auto self = shared_from_this();
  connection->setHeartbeatCallback([weak = weak_from_this()](const Ice::ConnectionPtr&) {
    if (const auto link = weak.lock()) {
      ++link->context_->counters.heartbeats;
      link->last_heartbeat_ = link->context_->now().time_since_epoch().count();
    }
  });
  // Watch for the connection to close. If it is already closed, Ice still calls the callback, from its thread pool.
  connection->setCloseCallback([self](const Ice::ConnectionPtr& closed) { self->handle_closed(closed); });
  if (reason != close_reason::none) return reject(connection, reason, peer_name, expected_name);
  context_->clear_failure(address_);
  context_->report_dialed(address_, {});
  send_queued_frames();
}

void cluster_link::check_expected_node() {
  const std::string expected_name = context_->expected_name_at(address_);
  Ice::ConnectionPtr to_close;
  std::string peer_name;
  close_reason reason{};
  {
    const mutex_guard lock{mutex_};
    if (state_ != state::open || close_reason_ != close_reason::none) return;
    close_reason_ = reason = reason_to_reject(expected_name);
    if (reason == close_reason::none) context_->record_accepted(address_, endpoint_);
    to_close = connection_;
    peer_name = peer_name_;
  }
  if (reason != close_reason::none) reject(to_close, reason, peer_name, expected_name);
}

void cluster_link::handle_not_connected(const dial& attempt) {
  std::deque<cluster::shared_frame> dropped;
  bool is_closing = false;
  {
    const mutex_guard lock{mutex_};
    state_ = state::idle;
    dropped.swap(queue_);
    is_closing = is_closing_;
  }
  count_all_lost(dropped);
  const bool is_refused = attempt.plan.is_refused();
  const error failure = is_refused ? error{errc::unavailable, attempt.reason}
                                   : attempt.rejection.value_or(error{errc::io_error, attempt.reason});
  context_->report_dialed(address_, fail(failure));
  if (!is_closing && !(is_refused && context_->has_departed(address_))) {
    context_->log_failure("node_not_reached", address_, failure.message);
  }
  if (is_refused) {
    context_->receiver.handle_connection_refused(address_);
  } else {
    context_->receiver.handle_connection_lost(address_);
  }
  handle_connection_ended(is_closing);
}

void cluster_link::handle_closed(const Ice::ConnectionPtr& connection) {
  std::deque<cluster::shared_frame> dropped;
  close_reason reason{};
  bool is_closing = false;
  bool should_connect = false;
  {
    const mutex_guard lock{mutex_};
    if (connection_ != connection) return;
    connection_ = nullptr;
    proxy_ = nullptr;
    reason = std::exchange(close_reason_, close_reason::none);
    is_closing = is_closing_;
    // Queued frames go out on a new connection, unless the link is closing or the peer is the wrong node.
    if (is_closing || reason == close_reason::misnamed || reason == close_reason::own_address) dropped.swap(queue_);
    should_connect = !queue_.empty();
    state_ = should_connect ? state::connecting : state::idle;
  }
  count_all_lost(dropped);
  if (!is_closing && (reason != close_reason::none || close_kind_of(connection) == close_kind::broken)) {
    context_->receiver.handle_connection_lost(address_);
  }
  if (should_connect) {
    connect();
  } else {
    handle_connection_ended(is_closing);
  }
}

void cluster_link::disconnect() {
  Ice::ConnectionPtr to_close;
  {
    const mutex_guard lock{mutex_};
    if (state_ != state::open || close_reason_ != close_reason::none) return;
    close_reason_ = close_reason::silent;
    to_close = connection_;
  }
  close_connection(to_close, Ice::ConnectionClose::Forcefully);
}

// --- shutdown ---

void cluster_link::handle_connection_ended(bool is_closing) {
  if (!is_closing) on_idle_(shared_from_this());
  context_->remove_connection();
}

bool cluster_link::try_retire() {
  const mutex_guard lock{mutex_};
  if (state_ != state::idle || !queue_.empty()) return false;
  is_retired_ = true;
  return true;
}

void cluster_link::close() {
  {
    const mutex_guard lock{mutex_};
    if (is_closing_) return;
    is_closing_ = true;
  }
  // `send_queued_frames` closes the connection once the queue is empty. If another thread is already in that
  // function, that thread closes it.
  send_queued_frames();
}

void cluster_link::abort() {
  Ice::ConnectionPtr to_close;
  {
    const mutex_guard lock{mutex_};
    to_close = connection_;
  }
  close_connection(to_close, Ice::ConnectionClose::Forcefully);
}

}  // namespace muster::ice
