#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "muster/links/packet.hpp"

namespace muster::links {

/// Adds the message at this position of a batch to `refusals`, whose positions so far are lower.
void add_refusal(std::vector<refusal>& refusals, std::uint64_t position, std::uint8_t reason, std::uint64_t count = 1);

/// One direction of a link, at its end. It hands out each batch once, in order. It does no I/O and is not thread-safe.
///
///     for (auto batch = in.handle_packet(packet); batch; batch = in.handle_delivered(refusals)) deliver(*batch);
///
/// A batch stays valid until the next of these two calls, as long as the packet does. It is acknowledged only after
/// `handle_delivered`. The other functions may be called in between.
class receiver {
 public:
  /// A batch that comes in pieces and exceeds `batch_bytes_max` is refused as `unreadable`.
  explicit receiver(std::size_t batch_bytes_max) noexcept : batch_bytes_max_{batch_bytes_max} {}

  [[nodiscard]] std::optional<byte_view> handle_packet(const packet& arrived);
  /// `refusals` need no `packet`.
  [[nodiscard]] std::optional<byte_view> handle_delivered(const std::vector<refusal>& refusals);
  /// An acknowledgement that has waited for a packet in the other direction waits no longer.
  void handle_tick() noexcept { must_acknowledge_ = owes_ack(); }

  /// For a packet that is about to be sent.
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
  /// Takes the body of the packet `next_`, and then those that have arrived early, until a batch is complete.
  [[nodiscard]] std::optional<byte_view> take(body_kind kind, byte_view body);
  [[nodiscard]] std::optional<byte_view> take_early();
  /// Returns the batch if this completes it. Otherwise the packet is done.
  [[nodiscard]] std::optional<byte_view> assemble(body_kind kind, byte_view body);
  void finish_packet(const std::vector<refusal>& refusals);

  std::size_t batch_bytes_max_;
  std::uint64_t epoch_{0};
  std::uint64_t next_{0};
  std::map<std::uint64_t, early_packet> early_;
  std::size_t early_bytes_{0};
  early_packet current_;  // the packet `next_` while it is delivered; has its body only if it arrived early
  std::size_t current_bytes_{0};
  bytes pieces_;
  bool has_too_many_pieces_{false};
  std::vector<refusal> refusals_;  // those that the sender may not know, in order

  std::uint64_t gap_in_round_{0};
  std::uint64_t gap_end_{0};
  bool is_forgotten_{false};
  bool must_acknowledge_{false};
  std::size_t unacknowledged_bytes_{0};
};

}  // namespace muster::links
