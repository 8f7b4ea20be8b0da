#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"

namespace muster::links {

/// The maximum number of unacknowledged packets that a sender has in flight.
inline constexpr std::size_t packets_in_flight_max = 1024;
/// The `refusal::reason` for a batch that is malformed or too large. The link's owner defines the other reasons.
inline constexpr std::uint8_t unreadable = 3;

/// Consecutive messages of one batch that the receiving node could not put into their mailboxes.
struct refusal {
  std::uint64_t packet{0};  ///< the packet with the batch, or with its last piece
  std::uint64_t first{0};   ///< the index of the first rejected message in the batch
  std::uint64_t count{0};   ///< how many were rejected; the range may extend past the batch's end
  std::uint8_t reason{0};

  friend bool operator==(const refusal&, const refusal&) = default;
};

/// Acknowledges the packets of the opposite direction. It includes the refusals, so that a sender never learns that a
/// packet has arrived without also learning which of its messages were refused.
struct acknowledgement {
  std::uint64_t epoch{0};  ///< the epoch of the acknowledged packets; 0 if no packet has arrived
  std::uint64_t next{0};   ///< all packets before this one have been processed
  /// If a packet is missing: the retransmission round in which that was noticed; else 0.
  std::uint64_t gap_in_round{0};
  bool is_forgotten{false};  ///< the receiver has lost its state, and no longer knows what it acknowledged
  std::vector<refusal> refusals{};

  friend bool operator==(const acknowledgement&, const acknowledgement&) = default;
};

enum class body_kind : std::uint8_t { none, batch, piece, last_piece };

struct packet {
  /// Increases when the sender gives up on its unacknowledged packets. Packet numbers then restart at 0.
  std::uint64_t epoch{0};
  std::uint64_t round{0};   ///< rises when the sender retransmits from its oldest packet; never 0
  std::uint64_t oldest{0};  ///< the first packet for which the sender lacks an acknowledgement
  /// The packet's sequence number. A packet without a body carries the number of the next packet that has a body.
  std::uint64_t number{0};
  bool wants_ack{false};
  body_kind kind{body_kind::none};
  byte_view body{};
  acknowledgement ack{};
  bool has_records{false};  ///< always set by a node, because 0.9.0 otherwise sends no `message::record` back
};

/// Appends a packet. "n" is a number in LEB128, and a width in bytes is in parentheses. A batch is described in
/// batch.hpp, and tests/golden/links-*.hex have examples.
///
///     packet    flags (1) | epoch n | round n | oldest n | number n | ack | body
///     flags     bits 0-1: no body, a batch, a piece of a batch, or its last piece; bit 2: wants an ack;
///               bit 3: forgotten; bit 4: always set
///     ack       epoch n | next n | round of a gap n, or 0 | count n | refusal...
///     refusal   packet n | first message n | count n | reason (1)
///     reason    0 stopped, 1 full, 2 unhandled, 3 undecodable
void encode(const packet& content, byte_writer& out);
/// Decodes a packet, whose body is then a view into `input`. Fails with `corrupt` for malformed input.
[[nodiscard]] result<packet> decode_packet(byte_view input);

}  // namespace muster::links
