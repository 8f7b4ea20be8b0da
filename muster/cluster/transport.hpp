#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::cluster {

/// Each channel has its own connection, so that a large table of members does not delay a probe, the ping that checks
/// whether a member is alive.
enum class channel : std::uint8_t {
  membership,  ///< probes and membership updates: small, urgent
  gossip,      ///< registrations, tables of members: bulk
  actors,      ///< messages between actors
};

[[nodiscard]] std::string_view to_string(channel value) noexcept;

/// A frame that can go to many peers without being copied.
using shared_frame = std::shared_ptr<const bytes>;

enum class send_outcome : std::uint8_t {
  accepted,  ///< queued; it may still be lost
  refused,   ///< the in-flight limit for this peer and channel is reached; nothing was sent
};

/// Receives a transport's input. Calls may come from several threads concurrently, and never block. A call may run the
/// node's actor on the calling thread, and that actor may call `transport::send`. So the transport must hold no lock
/// that `send` takes. The frames of one connection must be passed in order.
class transport_receiver {
 public:
  transport_receiver() = default;
  transport_receiver(const transport_receiver&) = delete;
  transport_receiver& operator=(const transport_receiver&) = delete;
  virtual ~transport_receiver() = default;

  /// `authenticated_name` is the name in the sender's certificate, or empty without one.
  virtual void handle_frame(bytes frame, std::string_view authenticated_name) = 0;
  /// A connection to this address broke without a graceful close, or an attempt to connect failed. A refused attempt is
  /// reported by `handle_connection_refused` instead.
  virtual void handle_connection_lost(std::string_view address) = 0;
  /// No process listens at this address. Also reported if the address leads back to this process while another node is
  /// expected there, which happens when two hosts share an address.
  virtual void handle_connection_refused(std::string_view address) = 0;
  /// A frame that `send` had accepted never left this process.
  virtual void handle_frame_lost(std::string_view address, const shared_frame& frame) {
    (void)address;
    (void)frame;
  }
};

/// The interface that carries frames between the nodes of a cluster. Frames may be silently lost, duplicated or
/// reordered. Addresses are opaque outside the transport, and each has one canonical spelling.
class transport {
 public:
  transport() = default;
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;
  virtual ~transport() = default;

  /// Starts listening and returns this node's address. Call it once.
  [[nodiscard]] virtual result<std::string> start(std::shared_ptr<transport_receiver> receiver) = 0;
  /// Allows a short time for sending queued frames, then closes all connections. Releases the receiver, which gets no
  /// further calls. Thread-safe and idempotent.
  virtual void stop() = 0;

  /// Queues a frame, and connects if there is no connection yet. Thread-safe; never blocks.
  [[nodiscard]] virtual send_outcome send(const std::string& address, channel channel, const shared_frame& frame) = 0;
  /// Whether `send` would accept this many bytes now. Thread-safe.
  [[nodiscard]] virtual bool has_room(const std::string& address, channel channel, std::size_t frame_bytes) const = 0;

  /// Opens the connection now, so that the first frame need not wait for it. Thread-safe; never blocks.
  virtual void connect(const std::string& address, channel channel) {
    (void)address;
    (void)channel;
  }
  /// Closes the connections to this address. The next frame opens a new connection. Thread-safe.
  virtual void disconnect(const std::string& address) { (void)address; }

  /// Sets the node expected at this address; an empty name clears it. An authenticating transport then sends only to
  /// that node. While a name is set, any transport refuses to send if the address leads back to its own process.
  /// Thread-safe.
  virtual void expect(const std::string& address, std::string_view name) {
    (void)address;
    (void)name;
  }
};

}  // namespace muster::cluster
