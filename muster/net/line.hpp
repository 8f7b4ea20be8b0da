#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "muster/net/connection.hpp"
#include "muster/net/send_queue.hpp"

namespace muster::net {

/// The connection between a guest and a member, at either end. Unlike the others it carries frames in both directions,
/// and has no heartbeats, because the guest pings. It ends with its connection. Thread-safe. Internal to this folder.
class line : public std::enable_shared_from_this<line> {
 public:
  /// Whether this address names a line.
  [[nodiscard]] static bool is_meant(const socket_context& context, std::string_view address) noexcept;
  /// Null unless it is open.
  [[nodiscard]] static std::shared_ptr<line> find(const socket_context& context, const std::string& address);
  /// For a guest. Null if the address is unusable.
  [[nodiscard]] static std::shared_ptr<line> open(const std::shared_ptr<socket_context>& context,
                                                  const std::string& address);
  /// For a member: takes over a connection on which a guest has sent its visit, and then these frames.
  static void adopt(const std::shared_ptr<socket_context>& context, std::unique_ptr<connection> visited,
                    std::vector<bytes> frames);

  line(std::shared_ptr<socket_context> context, std::string address)
      : context_{std::move(context)}, address_{std::move(address)} {}

  [[nodiscard]] cluster::send_outcome send(const cluster::shared_frame& frame);
  [[nodiscard]] std::size_t in_flight_bytes() const noexcept { return queue_.in_flight_bytes(); }
  /// Drops what has not fit into the socket. The receiver hears nothing of it.
  void close();

 private:
  void handle_dialed(std::unique_ptr<connection> dialed);
  void read();
  void deliver(std::vector<bytes> frames);
  void fail(std::string_view reason);
  /// The caller holds `mutex_`.
  void write_queued();

  const std::shared_ptr<socket_context> context_;
  const std::string address_;
  std::string peer_name_;  // set before the first read
  std::mutex mutex_;       // never held while calling the receiver
  std::unique_ptr<connection> connection_;
  send_queue queue_;
  bool can_write_{false};
  std::atomic<bool> is_closed_{false};
};

}  // namespace muster::net
