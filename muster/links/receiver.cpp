#include "muster/links/receiver.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/links/batch.hpp"

namespace muster::links {
namespace {

/// Each packet counts as at least this many bytes, so that the two limits below also bound the number of packets.
constexpr std::size_t packet_bytes_min = 512;
constexpr std::size_t unacknowledged_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t early_bytes_max = std::size_t{1024} * 1024;
/// Limits the reports of rejected messages in one acknowledgement, so that it fits into any frame. At the limit, the
/// acknowledgement stops before the next packet with rejected messages, and a later one covers the rest.
constexpr std::size_t refusals_per_ack = 256;
/// The receiver stops accepting packets while it holds this many reports of rejected messages that the sender has not
/// confirmed.
constexpr std::size_t refusals_max = 65'536;

std::size_t cost_of(byte_view body) noexcept { return std::max(body.size(), packet_bytes_min); }

}  // namespace

void add_refusal(std::vector<refusal>& refusals, std::uint64_t position, std::uint8_t reason, std::uint64_t count) {
  if (!refusals.empty()) {
    if (refusal& last = refusals.back(); last.reason == reason && last.first + last.count == position) {
      last.count += count;
      return;
    }
  }
  refusals.push_back({.first = position, .count = count, .reason = reason});
}

std::optional<byte_view> receiver::handle_packet(const packet& arrived) {
  if (arrived.epoch < epoch_) return std::nullopt;
  if (arrived.epoch > epoch_) {
    *this = receiver{batch_bytes_max_, source_};
    epoch_ = arrived.epoch;
  }
  const bool is_probe = arrived.kind == body_kind::none && arrived.wants_ack;
  if (std::erase_if(refusals_, [&](const refusal& known) { return known.packet < arrived.oldest; }) != 0) {
    // Send another acknowledgement if reports of rejected messages remain, because they may not have fitted into the
    // last one.
    must_acknowledge_ = must_acknowledge_ || !refusals_.empty();
  }
  // Never acknowledge a bare acknowledgement, or the exchange would go on forever.
  if (arrived.kind == body_kind::none && !is_probe) return std::nullopt;

  if (arrived.oldest > next_) is_forgotten_ = true;
  if (!is_probe && !is_forgotten_ && arrived.number == next_ && refusals_.size() < refusals_max) {
    current_.wants_ack = arrived.wants_ack;
    const auto batch = assemble(arrived.kind, arrived.body);
    return batch ? batch : take_early();
  }
  must_acknowledge_ = true;
  if (arrived.number > next_) {
    gap_in_round_ = std::max(gap_in_round_, arrived.round);
    gap_end_ = std::max(gap_end_, arrived.number);
    if (!is_probe) keep_early(arrived);
  }
  return std::nullopt;
}

void receiver::keep_early(const packet& arrived) {
  if (early_bytes_ + cost_of(arrived.body) > early_bytes_max || early_.contains(arrived.number)) return;
  early_bytes_ += cost_of(arrived.body);
  early_[arrived.number] = {arrived.kind, arrived.wants_ack, {arrived.body.begin(), arrived.body.end()}};
}

std::optional<byte_view> receiver::handle_delivered(const std::vector<refusal>& refusals) {
  joined_.reset();
  finish_packet(refusals);
  return take_early();
}

std::optional<byte_view> receiver::take_early() {
  while (!early_.empty() && early_.begin()->first == next_) {
    current_ = std::move(early_.extract(early_.begin()).mapped());
    MUSTER_INVARIANT(cost_of(current_.body) <= early_bytes_, "each early packet is counted while it is kept");
    early_bytes_ -= cost_of(current_.body);
    if (const auto batch = assemble(current_.kind, current_.body)) return batch;
  }
  return std::nullopt;
}

std::optional<byte_view> receiver::assemble(body_kind kind, byte_view body) {
  current_.kind = kind;
  current_bytes_ = cost_of(body);
  if (kind == body_kind::batch) return body;
  pieces_.add(body);
  if (kind == body_kind::piece) {
    finish_packet({});
    return std::nullopt;
  }
  joined_ = pieces_.take();
  if (joined_) return *joined_;
  finish_packet({{.count = batch_messages_max, .reason = unreadable}});
  return std::nullopt;
}

void receiver::finish_packet(const std::vector<refusal>& refusals) {
  for (const refusal& refused : refusals) refusals_.emplace_back(refused).packet = next_;
  ++next_;
  unacknowledged_bytes_ += current_bytes_;
  must_acknowledge_ =
      must_acknowledge_ || current_.wants_ack || !refusals.empty() || unacknowledged_bytes_ >= unacknowledged_bytes_max;
}

acknowledgement receiver::take_ack() {
  acknowledgement out{.epoch = epoch_, .next = next_, .is_forgotten = is_forgotten_};
  for (const refusal& refused : refusals_) {
    if (out.refusals.size() >= refusals_per_ack && refused.packet != out.refusals.back().packet) {
      out.next = refused.packet;
      break;
    }
    out.refusals.push_back(refused);
  }
  if (next_ < gap_end_) out.gap_in_round = gap_in_round_;
  gap_in_round_ = gap_end_ = 0;
  must_acknowledge_ = false;
  unacknowledged_bytes_ = 0;
  return out;
}

}  // namespace muster::links
