#include "muster/links/packet.hpp"

namespace muster::links {
namespace {

// The bits of a packet's first byte.
constexpr std::uint8_t kind_bits = 0x03;
constexpr std::uint8_t wants_ack_bit = 0x04;
constexpr std::uint8_t forgotten_bit = 0x08;
constexpr std::uint8_t records_bit = 0x10;
constexpr std::uint8_t known_bits = kind_bits | wants_ack_bit | forgotten_bit | records_bit;

}  // namespace

void encode(const packet& content, byte_writer& out) {
  out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(content.kind) | (content.wants_ack ? wants_ack_bit : 0U) |
                                   (content.ack.is_forgotten ? forgotten_bit : 0U) |
                                   (content.has_records ? records_bit : 0U)));
  for (const std::uint64_t field : {content.epoch, content.round, content.oldest, content.number, content.ack.epoch,
                                    content.ack.next, content.ack.gap_in_round}) {
    out.size(field);
  }
  out.size(content.ack.refusals.size());
  for (const refusal& refused : content.ack.refusals) {
    out.size(refused.packet);
    out.size(refused.first);
    out.size(refused.count);
    out.u8(refused.reason);
  }
  out.raw(content.body);
}

result<packet> decode_packet(byte_view input) {
  byte_reader in{input};
  const std::uint8_t flags = in.u8();
  packet out{.wants_ack = (flags & wants_ack_bit) != 0, .kind = static_cast<body_kind>(flags & kind_bits)};
  out.ack.is_forgotten = (flags & forgotten_bit) != 0;
  out.has_records = (flags & records_bit) != 0;
  for (std::uint64_t* const field :
       {&out.epoch, &out.round, &out.oldest, &out.number, &out.ack.epoch, &out.ack.next, &out.ack.gap_in_round}) {
    *field = in.size();
  }
  out.ack.refusals.resize(in.count(/*item_bytes_min=*/4));
  for (refusal& refused : out.ack.refusals) {
    refused = {.packet = in.size(), .first = in.size(), .count = in.size(), .reason = in.u8()};
  }
  if (out.kind != body_kind::none) out.body = in.rest();
  if (auto finished = in.finish("a packet of a link"); !finished) return fail(std::move(finished).error());
  if ((flags & ~known_bits) != 0 || out.epoch == 0 || out.round == 0 || out.number < out.oldest) {
    return fail(errc::corrupt,
                "a packet from another node is malformed: it has unknown flags or invalid sequence numbers");
  }
  return out;
}

}  // namespace muster::links
