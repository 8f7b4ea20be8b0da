#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/net/connection.hpp"

namespace muster::net {

/// A connection that a peer has opened. A thread of the actor pool reads it and passes the frames to the receiver. The
/// link waits for more input only afterwards, so the frames stay in order. The event loop reads it instead if there is
/// no `socket_context::poller`, if the peer's certificate has no name, and after `close`.
///
/// The peer may also be an Ice client that probes the node. If the socket is too full for the replies to such a client,
/// the link stops reading, which bounds the buffered replies. Thread-safe. Internal to this directory.
class incoming_link : public std::enable_shared_from_this<incoming_link> {
 public:
  incoming_link(std::shared_ptr<socket_context> context, std::unique_ptr<connection> open);

  /// Call it once, to begin reading.
  void await_input();
  /// Sends a heartbeat. Drops the connection if the peer has stopped reading, or has stalled in the middle of a
  /// message.
  void send_heartbeat();
  /// Sends the close message. The event loop, not the actor pool, then waits for the peer to close, because the pool
  /// may stop first. If replies are still unsent, drops the connection at once instead.
  void close();

 private:
  void handle_input();
  /// Waits for input or, while replies are unsent, until the socket is writable.
  void await_input_locked() MUSTER_REQUIRES(mutex_);
  void read_input(decoded_messages& input) MUSTER_REQUIRES(mutex_);
  void write_replies() MUSTER_REQUIRES(mutex_);
  void send_or_drop(byte_view message) MUSTER_REQUIRES(mutex_);
  void drop() MUSTER_REQUIRES(mutex_);

  const std::shared_ptr<socket_context> context_;
  const std::string peer_name_;
  const bool is_unnamed_;

  checked_mutex mutex_;                                               // never held while calling the receiver
  std::unique_ptr<connection> connection_ MUSTER_GUARDED_BY(mutex_);  // null once the connection is closed
  // When a part of a message was last read, or a part of `replies_` written.
  instant last_progress_ MUSTER_GUARDED_BY(mutex_){};
  // Empty once all is written; TLS requires that a retried write has the same bytes.
  bytes replies_ MUSTER_GUARDED_BY(mutex_);
  std::size_t replies_written_bytes_ MUSTER_GUARDED_BY(mutex_){0};
  bool is_read_by_pool_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::net
