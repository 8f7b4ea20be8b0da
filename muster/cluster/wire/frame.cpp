#include "muster/cluster/wire/frame.hpp"

#include "muster/base/codec.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/messages.hpp"

namespace muster::cluster {

std::string_view to_string(channel value) noexcept {
  switch (value) {
    case channel::membership: return "membership";
    case channel::gossip: return "gossip";
    case channel::actors: return "actors";
  }
  return "unknown";
}

std::uint64_t cluster_key(std::string_view name) noexcept { return membership::text_key(name); }

bytes encode_frame(const frame_header& header, byte_view payload) {
  constexpr std::size_t header_without_name_bytes_max = 32;
  byte_writer writer;
  writer.reserve(header_without_name_bytes_max + header.name.size() + payload.size());
  writer.u8(frame_version);
  writer.u8(static_cast<std::uint8_t>(header.layer));
  writer.u64(header.cluster);
  writer.string(header.name);
  writer.size(header.incarnation);  // `size` writes any number as a varint
  writer.raw(payload);
  return std::move(writer).take();
}

result<frame_view> decode_frame(byte_view frame) {
  byte_reader reader{frame};
  if (const auto version = reader.u8(); version != frame_version && !reader.failed()) {
    return fail(errc::incompatible,
                "a frame has version {}, but this release supports only version {}; upgrade this node", version,
                frame_version);
  }
  frame_view out;
  const auto layer = reader.u8();
  out.header.layer = static_cast<channel>(layer);
  out.header.cluster = reader.u64();
  out.header.name = reader.string();
  out.header.incarnation = reader.size();
  if (reader.failed()) return fail(errc::corrupt, "a frame of {} bytes has a truncated header", frame.size());
  if (layer > static_cast<std::uint8_t>(channel::actors)) {
    return fail(errc::incompatible,
                "a frame is for protocol layer {}, which this release does not support; upgrade this node", layer);
  }
  if (out.header.name.empty() || out.header.name.size() > membership::name_bytes_max || out.header.incarnation == 0) {
    return fail(errc::corrupt,
                "the sender of a frame has a name of {} bytes and incarnation {}; the name must have 1 to {} bytes, "
                "and the incarnation must not be 0",
                out.header.name.size(), out.header.incarnation, membership::name_bytes_max);
  }
  out.payload = reader.rest();
  return out;
}

}  // namespace muster::cluster
