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
  /// In the order of the messages. If there is none, the sender has given up, and any message may have arrived.
  std::vector<refusal> refusals{};
};

/// One direction of a link, at its start. It keeps each message until the receiver has acknowledged it. It does no I/O
/// and is not thread-safe.
///
/// Invariant: each added message is acknowledged without a refusal, or is returned by `take_losses`, or is still held.
class sender {
 public:
  /// A sender without an acknowledgement for this long asks the receiver what is missing.
  static constexpr duration probe_interval = std::chrono::milliseconds{200};

  /// A guest's packets pass through its gateway, which queues few bytes and drops the rest. And its receiver may take
  /// no packets for a long time, so each acknowledgement counts as progress.
  enum class owner : std::uint8_t { member, guest };
  static constexpr std::size_t guest_bytes_in_flight_max = std::size_t{256} * 1024;

  /// `epoch` must exceed those of all earlier senders between the same two incarnations, and 0. The sender gives up
  /// after `timeout` without progress.
  sender(std::uint64_t epoch, duration timeout, owner kind = owner::member) noexcept
      : timeout_{timeout}, owner_{kind}, epoch_{epoch} {}

  /// The caller sets the bounds, with `held_bytes` and `held_count`.
  void add(const message& item, const ordering& order);
  /// True once for each name, and again after `give_up`, which may have lost what the caller has said about it.
  [[nodiscard]] bool is_new_name(std::string_view name);
  void handle_ack(const acknowledgement& ack, instant now);
  /// The transport has refused the packet that `poll_packet` has just returned. It will be returned again.
  void handle_not_sent(const packet& refused) noexcept;
  /// Packets may have been lost, so the next tick asks the receiver.
  void handle_connection_lost() noexcept;
  /// Call it often while the sender is not idle. Returns true if it has given up.
  bool handle_tick(instant now);
  /// Turns all held messages into losses. The receiver drops those that arrive after a later message.
  void give_up();
  /// Removes the records from the held messages, of which none may have been sent.
  void drop_records();

  /// The next packet to send, without its `ack`. Its body is valid until the next call of any other function.
  [[nodiscard]] std::optional<packet> poll_packet(instant now);
  /// A packet without a body.
  [[nodiscard]] packet empty_packet() const noexcept;
  [[nodiscard]] std::vector<loss> take_losses();

  [[nodiscard]] bool has_packet() const noexcept;
  [[nodiscard]] bool has_losses() const noexcept { return !losses_.empty(); }
  [[nodiscard]] bool is_idle() const noexcept { return held_count_ == 0; }
  /// These include the losses that were not taken yet.
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_bytes_; }
  [[nodiscard]] std::size_t held_count() const noexcept { return held_count_; }

 private:
  struct held_packet {
    body_kind kind{};
    bytes piece{};
    bulk_queue::batch whole{};  ///< empty in a piece that is not the last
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
  std::uint64_t oldest_{0};         // the number of the first of `packets_`
  std::uint64_t next_{0};           // the packet to send next
  std::uint64_t never_sent_{0};     // the first packet that was never sent
  std::size_t bytes_in_flight_{0};  // of the held packets before that one
  std::deque<held_packet> packets_;
  batch_writer open_;  // comes after `packets_`
  bulk_queue bulk_;
  bulk_window window_;
  std::vector<loss> losses_;
  std::set<std::string, std::less<>> names_;
  std::size_t held_bytes_{0};
  std::size_t held_count_{0};
  std::size_t lost_bytes_{0};  // the part of `losses_` in the two above
  std::size_t lost_count_{0};

  std::optional<instant> waits_since_;  // for progress; set by the first tick that sees none
  instant probe_at_{};
  bool has_probed_{false};  // since the last progress
  bool suspects_loss_{false};
  bool owes_probe_{false};
  bool owes_oldest_{false};  // the receiver keeps its refusals until it learns `oldest_`
};

}  // namespace muster::links
