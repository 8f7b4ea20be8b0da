#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "muster/links/packet.hpp"
#include "muster/links/reassembly.hpp"

namespace muster::links {

/// Appends a refusal of `count` messages, starting at `position` in a batch. Call it in ascending order of positions.
void add_refusal(std::vector<refusal>& refusals, std::uint64_t position, std::uint8_t reason, std::uint64_t count = 1);

/// The receiving end of a link. It returns each batch once, in order. It does no I/O and is not thread-safe.
///
///     for (auto batch = in.handle_packet(packet); batch; batch = in.handle_delivered(refusals)) deliver(*batch);
///
/// A returned batch may point into the packet, and is valid until the next `handle_packet` or `handle_delivered`. The
/// batch is acknowledged only after `handle_delivered`. The other functions may be called in between.
class receiver {
 public:
  /// A batch that comes in pieces and exceeds `batch_bytes_max` is refused as `unreadable`.
  explicit receiver(std::size_t batch_bytes_max, buffer_source source = nullptr) noexcept
      : batch_bytes_max_{batch_bytes_max}, source_{source} {}

  [[nodiscard]] std::optional<byte_view> handle_packet(const packet& arrived);
  /// Reports that a batch has been delivered, except for the messages in `refusals`, whose `packet` field need not be
  /// set. Returns the next batch, if any.
  [[nodiscard]] std::optional<byte_view> handle_delivered(const std::vector<refusal>& refusals);
  /// Hands over the buffer of the batch that is being delivered, which is then valid for as long as the caller keeps
  /// the buffer. Returns nothing unless the batch has come in pieces.
  [[nodiscard]] std::optional<bytes> take_buffer() noexcept { return std::exchange(joined_, std::nullopt); }
  /// Makes a delayed acknowledgement due, so that it no longer waits to be piggybacked on an outgoing packet.
  void handle_tick() noexcept { must_acknowledge_ = owes_ack(); }

  /// Returns the acknowledgement to put into an outgoing packet, and counts it as sent.
  [[nodiscard]] acknowledgement take_ack();
  /// Whether an acknowledgement is due even if there is nothing else to send.
  [[nodiscard]] bool must_acknowledge() const noexcept { return must_acknowledge_; }
  [[nodiscard]] bool owes_ack() const noexcept { return must_acknowledge_ || unacknowledged_bytes_ != 0; }

 private:
  struct early_packet {
    body_kind kind{};
    bool wants_ack{false};
    bytes body{};
  };

  void keep_early(const packet& arrived);
  /// Processes the packets that arrived out of order and are now due, until a batch is complete.
  [[nodiscard]] std::optional<byte_view> take_early();
  /// Returns the batch if this body completes one. Otherwise advances to the next packet.
  [[nodiscard]] std::optional<byte_view> assemble(body_kind kind, byte_view body);
  void finish_packet(const std::vector<refusal>& refusals);

  std::size_t batch_bytes_max_;
  buffer_source source_;
  std::uint64_t epoch_{0};
  std::uint64_t next_{0};
  std::map<std::uint64_t, early_packet> early_;
  std::size_t early_bytes_{0};
  early_packet current_;  // packet `next_` during its delivery; `body` is set only if it arrived out of order
  std::size_t current_bytes_{0};
  reassembly pieces_{batch_bytes_max_, source_};
  std::optional<bytes> joined_;    // the batch that is being delivered, if it has come in pieces
  std::vector<refusal> refusals_;  // rejected messages to report until the sender confirms them, in order

  std::uint64_t gap_in_round_{0};
  std::uint64_t gap_end_{0};
  bool is_forgotten_{false};
  bool must_acknowledge_{false};
  std::size_t unacknowledged_bytes_{0};
};

}  // namespace muster::links
