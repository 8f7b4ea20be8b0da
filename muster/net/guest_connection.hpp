#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/net/connection.hpp"
#include "muster/net/send_queue.hpp"

namespace muster::net {

/// Either end of the connection between a guest and a member. Unlike a connection between members, it carries frames in
/// both directions. It needs no heartbeats, because the guest sends pings. It does not reconnect. Thread-safe. Internal
/// to this directory.
class guest_connection : public std::enable_shared_from_this<guest_connection> {
 public:
  /// Whether frames to this address use a two-way connection between a guest and a member, not an `outgoing_link`.
  [[nodiscard]] static bool handles_address(const socket_context& context, std::string_view address) noexcept;
  /// Returns the open guest connection with this address, or null.
  [[nodiscard]] static std::shared_ptr<guest_connection> find(const socket_context& context,
                                                              const std::string& address);
  /// Opens a connection from this guest to a member. Returns null if the address is unusable.
  [[nodiscard]] static std::shared_ptr<guest_connection> open(const std::shared_ptr<socket_context>& context,
                                                              const std::string& address);
  /// Takes over an incoming connection whose peer has identified itself as a guest (`visit_message`). `frames` are the
  /// frames that have already been read from it.
  static void adopt(const std::shared_ptr<socket_context>& context, std::unique_ptr<connection> visited,
                    std::vector<bytes> frames);

  guest_connection(std::shared_ptr<socket_context> context, std::string address)
      : context_{std::move(context)}, address_{std::move(address)} {}

  [[nodiscard]] cluster::send_outcome send(const cluster::shared_frame& frame);
  /// Needs no lock, because this counter of the queue is atomic.
  [[nodiscard]] std::size_t in_flight_bytes() const noexcept MUSTER_UNCHECKED { return queue_.in_flight_bytes(); }
  /// Closes the connection and drops the unsent frames, without notifying the receiver.
  void close();

 private:
  void handle_dialed(std::unique_ptr<connection> dialed);
  void read();
  void deliver(std::vector<bytes> frames);
  void fail(std::string_view reason);
  /// Writes as many queued frames as the socket accepts.
  void write_queued() MUSTER_REQUIRES(mutex_);

  const std::shared_ptr<socket_context> context_;
  const std::string address_;
  std::string peer_name_;  // the name in the peer's certificate; set before the first read
  checked_mutex mutex_;    // never held while calling the receiver
  std::unique_ptr<connection> connection_ MUSTER_GUARDED_BY(mutex_);
  send_queue queue_ MUSTER_GUARDED_BY(mutex_);
  bool can_write_ MUSTER_GUARDED_BY(mutex_){false};
  std::atomic<bool> is_closed_{false};
};

}  // namespace muster::net
