#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/links/bulk_queue.hpp"
#include "muster/links/bulk_window.hpp"
#include "muster/links/packet.hpp"

namespace muster::links {

/// A batch that the sender no longer holds, although not all of its messages are known to be delivered.
struct loss {
  bytes batch;
  /// The refused messages, in order. If this is empty, the sender has given up, and it is unknown which messages have
  /// arrived.
  std::vector<refusal> refusals{};
};

/// The sending end of a link. It keeps each message until the receiver has acknowledged it. It does no I/O and is not
/// thread-safe.
///
/// Invariant: each added message is acknowledged without a refusal, or is returned by `take_losses`, or is still held.
class sender {
 public:
  /// If no acknowledgement arrives for this long, the sender asks the receiver which packets are missing.
  static constexpr duration probe_interval = std::chrono::milliseconds{200};

  /// Whether the sender runs on a cluster member or on a guest. A guest's sender differs in two ways. It limits its
  /// bytes in flight, because its gateway has a small queue and drops the excess. And it counts every acknowledgement
  /// as progress, because its receiver may accept no packets for a long time.
  enum class owner : std::uint8_t { member, guest };
  static constexpr std::size_t guest_bytes_in_flight_max = std::size_t{256} * 1024;

  /// `epoch` must be above 0, and above the epoch of every earlier sender between the same two incarnations. The sender
  /// gives up after `timeout` without progress.
  sender(std::uint64_t epoch, duration timeout, owner kind = owner::member) noexcept
      : timeout_{timeout}, owner_{kind}, epoch_{epoch} {}

  /// Queues a message. The queue is unbounded, so the caller must check `held_bytes` and `held_count`.
  void add(const message& item, const ordering& order);
  /// Returns true the first time that it is called with this message type's name. `give_up` resets that, because the
  /// caller's earlier message about the type may have been lost.
  [[nodiscard]] bool is_new_name(std::string_view name);
  void handle_ack(const acknowledgement& ack, instant now);
  /// Reports that the transport could not send the packet that `poll_packet` has just returned. A later `poll_packet`
  /// returns that packet again if it has a body. A packet without a body, such as a probe, is not repeated.
  void handle_not_sent(const packet& refused) noexcept;
  /// Packets may have been lost, so the next tick probes the receiver, unless the sender is idle or is already probing.
  void handle_connection_lost() noexcept;
  /// Checks the timeouts. Call it often while the sender is not idle. Returns true if the sender has timed out and
  /// given up on its unacknowledged messages.
  bool handle_tick(instant now);
  /// Stops trying to deliver the unacknowledged messages, and moves them to the list that `take_losses` returns. If
  /// such a message still arrives after a later message, the receiver drops it.
  void give_up();

  /// The next packet to send, without its `ack`. Its body is valid until the next call of any other function.
  [[nodiscard]] std::optional<packet> poll_packet(instant now);
  /// A packet without a body.
  [[nodiscard]] packet empty_packet() const noexcept;
  [[nodiscard]] std::vector<loss> take_losses();

  [[nodiscard]] bool has_packet() const noexcept;
  [[nodiscard]] bool has_losses() const noexcept { return !losses_.empty(); }
  [[nodiscard]] bool is_idle() const noexcept { return held_count_ == 0; }
  /// The size and the number of the messages that the sender holds, including the losses that `take_losses` has not
  /// returned yet.
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_bytes_; }
  [[nodiscard]] std::size_t held_count() const noexcept { return held_count_; }

 private:
  struct held_packet {
    body_kind kind{};
    byte_view piece{};          ///< points into a batch, which the bulk queue or the last piece holds
    bulk_queue::batch whole{};  ///< the complete batch; if it is split into pieces, only the last has it
    instant sent_at{};

    [[nodiscard]] byte_view body() const noexcept { return kind == body_kind::batch ? whole.content : piece; }
  };

  [[nodiscard]] bool may_send() const noexcept {
    if (owner_ == owner::guest && next_ == never_sent_ && bytes_in_flight_ >= guest_bytes_in_flight_max) return false;
    return next_ - oldest_ < packets_in_flight_max;
  }
  [[nodiscard]] bool has_unsent() const noexcept { return next_ - oldest_ < packets_.size(); }
  void seal();
  void queue_piece(instant now);
  void release_oldest(std::vector<refusal> refusals, instant now);
  void add_loss(bulk_queue::batch lost, std::vector<refusal> refusals);

  duration timeout_;
  owner owner_;
  std::uint64_t epoch_;
  std::uint64_t round_{1};
  std::uint64_t oldest_{0};         // the sequence number of `packets_.front()`
  std::uint64_t next_{0};           // the packet to send next
  std::uint64_t never_sent_{0};     // the first packet that was never sent
  std::size_t bytes_in_flight_{0};  // the size of the sent, unacknowledged packets
  std::deque<held_packet> packets_;
  batch_writer open_;  // the batch being filled; it is sent after `packets_`
  bulk_queue bulk_;
  bulk_window window_;
  std::vector<loss> losses_;
  std::set<std::string, std::less<>> names_;
  std::size_t held_bytes_{0};
  std::size_t held_count_{0};
  std::size_t lost_bytes_{0};  // the part of `held_bytes_` that is in `losses_`
  std::size_t lost_count_{0};

  std::optional<instant> waits_since_;  // start of the timeout: the first tick after the last progress
  instant probe_at_{};
  bool has_probed_{false};  // a probe has been scheduled since a packet was last acknowledged
  bool suspects_loss_{false};
  bool owes_probe_{false};
  // The receiver must be sent `oldest_`, so that it can stop reporting the rejected messages of earlier packets.
  bool owes_oldest_{false};
};

}  // namespace muster::links
