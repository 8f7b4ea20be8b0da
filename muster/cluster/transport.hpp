#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::cluster {

/// A class of traffic between two nodes. Each channel has its own connection, so that a bulk transfer does not delay
/// the pings (probes) that check whether a member is alive.
enum class channel : std::uint8_t {
  membership,  ///< small, urgent frames: probes and membership updates
  gossip,      ///< bulk data: registrations and full member lists
  actors,      ///< messages between actors
};

[[nodiscard]] std::string_view to_string(channel value) noexcept;

/// A frame that can go to many peers without being copied.
using shared_frame = std::shared_ptr<const bytes>;

/// The most overhead that a transport may add to a frame's size when it checks its in-flight limit.
inline constexpr std::size_t transport_overhead_bytes_max = 512;

enum class send_outcome : std::uint8_t {
  accepted,  ///< queued; it may still be lost
  refused,   ///< the in-flight limit for this peer and channel is reached; nothing was sent
};

/// Receives a transport's input. Calls may come from several threads concurrently, and never block. A call may run the
/// node's actor on the calling thread, and that actor may call `transport::send`. So during a call the transport must
/// hold no lock that `send` takes. The transport must pass the frames of one connection in order.
class transport_receiver {
 public:
  transport_receiver() = default;
  transport_receiver(const transport_receiver&) = delete;
  transport_receiver& operator=(const transport_receiver&) = delete;
  virtual ~transport_receiver() = default;

  /// Handles an incoming frame. `authenticated_name` is the name in the sender's certificate, or empty if the sender
  /// has presented none.
  virtual void handle_frame(bytes frame, std::string_view authenticated_name) = 0;
  /// Handles a frame from a guest's connection, which carries frames in both directions. Send replies to the
  /// address `connection`.
  virtual void handle_guest_connection_frame(std::string_view /*connection*/, bytes frame,
                                             std::string_view authenticated_name) {
    handle_frame(std::move(frame), authenticated_name);
  }
  /// A guest's connection has closed or could not be opened. `reason` is a phrase for use in an error message.
  virtual void handle_guest_connection_ended(std::string_view /*connection*/, std::string_view /*reason*/) {}
  /// A connection to this address broke without a graceful close, or an attempt to connect failed. A refused attempt is
  /// reported by `handle_connection_refused` instead.
  virtual void handle_connection_lost(std::string_view address) = 0;
  /// No process listens at this address: the connection was refused at every endpoint at which the node may have been
  /// reached before (see `dial_plan`). Reaching the wrong process, such as this one, does not count as a refusal.
  virtual void handle_connection_refused(std::string_view address) = 0;
  /// Another process listens at this address, though it may not answer yet. A transport need not report this.
  virtual void handle_connection_accepted(std::string_view /*address*/) {}
  /// Whether the receiver has a backlog of frames of this kind. If so, the transport may briefly stop reading from that
  /// connection, to apply backpressure.
  [[nodiscard]] virtual bool wants_pause_after(byte_view /*frame*/) const { return false; }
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
  /// Like `send`, but the frame may wait for `flush`, so that many frames share one system call.
  [[nodiscard]] virtual send_outcome enqueue(const std::string& address, channel channel, const shared_frame& frame) {
    return send(address, channel, frame);
  }
  virtual void flush(const std::string& /*address*/, channel) {}
  /// The number of bytes that `send` has accepted but not sent yet. Thread-safe.
  [[nodiscard]] virtual std::size_t in_flight_bytes(const std::string& /*address*/, channel) const { return 0; }

  /// Opens the connection now, so that the first frame need not wait for it. Thread-safe; never blocks.
  virtual void connect(const std::string& address, channel channel) {
    (void)address;
    (void)channel;
  }
  /// Closes the connections to this address. The next frame opens a new connection. Thread-safe.
  virtual void disconnect(const std::string& address) { (void)address; }

  /// Declares that the node `name` lives at this address; an empty name withdraws the declaration. The transport then
  /// sends nothing to the address if it leads back to this process. A transport that checks certificates also sends
  /// nothing if the peer's certificate has another name. Thread-safe.
  virtual void expect(const std::string& address, std::string_view name) {
    (void)address;
    (void)name;
  }
};

}  // namespace muster::cluster
