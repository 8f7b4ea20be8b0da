#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/net/dial.hpp"
#include "muster/net/send_queue.hpp"

namespace muster::net {

/// The connection to one address for one channel, and the frames that wait for it. It connects on demand. When a
/// connection ends or cannot be opened, the waiting frames are lost.
///
/// Frames are normally written on the sender's thread. The loop's thread writes the rest if the socket was full, reads
/// the heartbeats, and reports failures to the receiver. Thread-safe. Internal to this directory.
class outgoing_link : public std::enable_shared_from_this<outgoing_link> {
 public:
  outgoing_link(std::shared_ptr<socket_context> context, std::string address, cluster_address parsed);

  /// These functions implement those of `cluster::transport` with the same names, for one address and channel.
  [[nodiscard]] cluster::send_outcome enqueue(const cluster::shared_frame& frame);
  void flush();
  void connect();
  void disconnect();
  /// Needs no lock, because this counter of the queue is atomic.
  [[nodiscard]] std::size_t in_flight_bytes() const noexcept MUSTER_UNCHECKED { return queue_.in_flight_bytes(); }

  /// Drops the connection unless it leads to the node that is expected at the address.
  void check_expected_node();
  /// Sends the queued frames and then the close message. Call it after the context's `is_stopped` is set.
  void close();

 private:
  enum class ending : std::uint8_t { graceful, lost, refused };

  void handle_dialed(result<dialed_connection> dialed);
  void connect_if_idle() MUSTER_REQUIRES(mutex_);
  void drop_if_unexpected() MUSTER_REQUIRES(mutex_);
  void write_queued() MUSTER_REQUIRES(mutex_);
  void handle_writable() MUSTER_REQUIRES(mutex_);
  void handle_readable() MUSTER_REQUIRES(mutex_);
  /// Calls `handler` when the current connection is ready, unless the connection has closed by then.
  void await(readiness wanted, void (outgoing_link::*handler)()) MUSTER_REQUIRES(mutex_);
  void end_connection(ending how) MUSTER_REQUIRES(mutex_);

  const std::shared_ptr<socket_context> context_;
  const std::string address_;
  const cluster_address parsed_;

  checked_mutex mutex_;  // never held while calling the receiver
  send_queue queue_ MUSTER_GUARDED_BY(mutex_);
  std::unique_ptr<connection> connection_ MUSTER_GUARDED_BY(mutex_);
  std::size_t endpoint_ MUSTER_GUARDED_BY(mutex_){0};  // the index of the connection's endpoint in the address
  std::uint64_t ended_connections_ MUSTER_GUARDED_BY(mutex_){0};
  instant last_heartbeat_ MUSTER_GUARDED_BY(mutex_){};
  bool is_dialing_ MUSTER_GUARDED_BY(mutex_){false};
  bool can_write_ MUSTER_GUARDED_BY(mutex_){false};
  bool leads_to_self_ MUSTER_GUARDED_BY(mutex_){false};
};

}  // namespace muster::net
