#include "muster/net/incoming_link.hpp"
#include "muster/net/guest_connection.hpp"

#include <chrono>
#include <utility>

namespace muster::net {
namespace {

constexpr std::chrono::seconds stalled_message_timeout{60};
/// How long reading pauses when the node cannot keep up with the incoming frames (backpressure).
constexpr std::chrono::milliseconds reading_pause{1};

}  // namespace

// If the peer's certificate has no name, read the connection on the event loop instead of the actor pool. Frames from
// such a peer are logged as a warning, and a pool thread may still be running after the log is destroyed.
incoming_link::incoming_link(std::shared_ptr<socket_context> context, std::unique_ptr<connection> open)
    : context_{std::move(context)},
      peer_name_{open->peer_name()},
      is_unnamed_{context_->is_secure && peer_name_.empty()},
      connection_{std::move(open)},
      is_read_by_pool_{context_->poller && !is_unnamed_} {
  context_->loop.forget(connection_->socket());  // otherwise each frame would also wake the event loop
  context_->add_connection();
}

void incoming_link::await_input() {
  const mutex_guard lock{mutex_};
  await_input_locked();
}

void incoming_link::await_input_locked() {
  if (!connection_) return;
  task read = [self = shared_from_this()] { self->handle_input(); };
  if (!replies_.empty()) {
    context_->loop.when_ready(connection_->socket(), readiness::writable, std::move(read));
  } else if (!is_read_by_pool_) {
    context_->loop.when_ready(connection_->socket(), readiness::readable, std::move(read));
  } else if (!context_->poller->when_readable(connection_->socket(), std::move(read), connection_->is_drained())) {
    drop();
  }
}

void incoming_link::handle_input() {
  decoded_messages input;
  std::unique_ptr<connection> visited;
  {
    const mutex_guard lock{mutex_};
    if (!connection_) return;
    if (replies_.empty()) {
      read_input(input);
    } else {
      write_replies();
      if (replies_.empty() && is_read_by_pool_) context_->loop.forget(connection_->socket());
    }
    if (input.has_visit && connection_ && !is_unnamed_) {
      visited = std::move(connection_);
      drop();
    }
  }
  if (visited) return guest_connection::adopt(context_, std::move(visited), std::move(input.frames));
  std::erase_if(input.frames, [&](const bytes& frame) {
    const bool is_oversized = frame.size() > context_->frame_bytes_max;
    if (is_oversized) ++context_->counters.oversized;
    if (is_unnamed_) context_->report_unnamed();
    return is_oversized || is_unnamed_;
  });
  const bool wants_pause = context_->receiver.handle_frames(std::move(input.frames), peer_name_);
  if (!wants_pause) return await_input();
  context_->loop.after(reading_pause, [self = shared_from_this()] { self->await_input(); });
}

void incoming_link::read_input(decoded_messages& input) {
  if (!connection_->receive(input) || input.has_close) return drop();
  if (connection_->is_within_message() || !input.replies.empty()) last_progress_ = context_->now();
  replies_ = std::move(input.replies);
  write_replies();
}

void incoming_link::write_replies() {
  while (replies_written_bytes_ < replies_.size()) {
    const auto written = connection_->write(byte_view{replies_}.subspan(replies_written_bytes_));
    if (!written) break;  // drop the replies but keep reading, because a broken connection may still hold frames
    if (*written == 0) return;
    replies_written_bytes_ += *written;
    last_progress_ = context_->now();
  }
  replies_ = bytes{};
  replies_written_bytes_ = 0;
}

void incoming_link::send_heartbeat() {
  const mutex_guard lock{mutex_};
  if (!connection_) return;
  const bool is_within_message = connection_->is_within_message() || !replies_.empty();
  if (is_within_message && context_->now() - last_progress_ > stalled_message_timeout) return drop();
  // Skip the heartbeat while replies are unsent, because it must not be written into the middle of one.
  if (replies_.empty()) send_or_drop(validate_message());
}

void incoming_link::close() {
  const mutex_guard lock{mutex_};
  if (!connection_) return;
  if (!replies_.empty()) return drop();
  if (std::exchange(is_read_by_pool_, false)) {
    context_->poller->forget(connection_->socket());
    await_input_locked();
  }
  send_or_drop(close_message());
}

void incoming_link::send_or_drop(byte_view message) {
  // Drop the connection if the socket is full. A broken connection is left to `handle_input`, because it may still hold
  // unread frames.
  if (const auto written = connection_->write(message); written && *written != message.size()) drop();
}

void incoming_link::drop() {
  connection_ = nullptr;
  context_->remove_connection();
}

}  // namespace muster::net
