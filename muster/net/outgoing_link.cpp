#include "muster/net/outgoing_link.hpp"

#include <sys/socket.h>

#include <utility>

namespace muster::net {

outgoing_link::outgoing_link(std::shared_ptr<socket_context> context, std::string address, cluster_address parsed)
    : context_{std::move(context)}, address_{std::move(address)}, parsed_{std::move(parsed)} {}

// --- sending ---

cluster::send_outcome outgoing_link::enqueue(const cluster::shared_frame& frame) {
  const mutex_guard lock{mutex_};
  if (context_->is_stopped) return cluster::send_outcome::accepted;
  // Check for a heartbeat timeout only at the first frame of a batch, to avoid reading the clock for every frame.
  const bool joins_others = can_write_ && queue_.in_flight_bytes() != 0;
  if (connection_ && !joins_others && context_->now() - last_heartbeat_ > context_->silence_timeout) {
    end_connection(ending::lost);
  }
  if (!queue_.push(frame, context_->in_flight_bytes_max)) {
    ++context_->counters.refused;
    return cluster::send_outcome::refused;
  }
  connect_if_idle();
  return cluster::send_outcome::accepted;
}

void outgoing_link::flush() {
  const mutex_guard lock{mutex_};
  write_queued();
}

void outgoing_link::close() {
  const mutex_guard lock{mutex_};
  queue_.push_close();
  write_queued();
}

void outgoing_link::write_queued() {
  while (can_write_) {
    const byte_parts content = queue_.next_bytes();
    if (content.empty()) return;
    const auto written = connection_->write(content);
    can_write_ = written && *written != 0;
    if (can_write_) {
      queue_.handle_written(*written);
    } else if (written) {
      await(readiness::writable, &outgoing_link::handle_writable);
    } else {
      // Let `handle_readable` end the connection, because the input tells whether the peer has closed it gracefully.
      ::shutdown(connection_->socket(), SHUT_RDWR);
    }
  }
}

void outgoing_link::handle_writable() {
  can_write_ = true;
  write_queued();
}

// --- the connection ---

void outgoing_link::connect() {
  const mutex_guard lock{mutex_};
  connect_if_idle();
}

void outgoing_link::connect_if_idle() {
  if (connection_ || std::exchange(is_dialing_, true)) return;
  context_->add_connection();
  dial(context_, address_, parsed_,
       [self = shared_from_this()](result<dialed_connection> dialed) { self->handle_dialed(std::move(dialed)); });
}

void outgoing_link::handle_dialed(result<dialed_connection> dialed) {
  const bool is_refused = !dialed && dialed.error().code == errc::unavailable;
  if (!dialed && !(is_refused && context_->has_departed(address_))) {
    context_->log_failure("node_not_reached", address_, dialed.error().message);
  }
  const mutex_guard lock{mutex_};
  is_dialing_ = false;
  if (!dialed) return end_connection(is_refused ? ending::refused : ending::lost);
  connection_ = std::move(dialed->open);
  leads_to_self_ = dialed->leads_to_self;
  endpoint_ = dialed->endpoint;
  last_heartbeat_ = context_->now();
  ++context_->counters.connections;
  drop_if_unexpected();
  if (!connection_) return;
  context_->clear_failure(address_);
  handle_writable();
  await(readiness::readable, &outgoing_link::handle_readable);
}

void outgoing_link::check_expected_node() {
  const mutex_guard lock{mutex_};
  if (connection_) drop_if_unexpected();
}

void outgoing_link::drop_if_unexpected() {
  if (context_->is_wrong_peer(address_, leads_to_self_, connection_->peer_name())) return end_connection(ending::lost);
  context_->record_accepted(address_, endpoint_);
}

void outgoing_link::handle_readable() {
  decoded_messages input;
  const auto received = connection_->receive(input);
  if (input.has_close || !received) return end_connection(input.has_close ? ending::graceful : ending::lost);
  if (input.validations != 0) last_heartbeat_ = context_->now();
  context_->counters.heartbeats += input.validations;
  await(readiness::readable, &outgoing_link::handle_readable);
}

void outgoing_link::await(readiness wanted, void (outgoing_link::*handler)()) {
  context_->loop.when_ready(connection_->socket(), wanted,
                            [self = shared_from_this(), handler, ended_before = ended_connections_] {
                              const mutex_guard lock{self->mutex_};
                              if (self->ended_connections_ == ended_before) (*self.*handler)();
                            });
}

void outgoing_link::disconnect() {
  const mutex_guard lock{mutex_};
  if (connection_) end_connection(ending::lost);
}

void outgoing_link::end_connection(ending how) {
  connection_ = nullptr;
  can_write_ = false;
  ++ended_connections_;
  context_->counters.lost += queue_.clear();
  context_->loop.post([context = context_, address = address_, how] {
    if (how == ending::lost) context->receiver.handle_connection_lost(address);
    if (how == ending::refused) context->receiver.handle_connection_refused(address);
    context->remove_connection();
  });
}

}  // namespace muster::net
