#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster {

/// The first byte of every frame.
inline constexpr std::uint8_t frame_version = 1;
/// The first payload byte of an actor frame that belongs to a link. The receiving node's incarnation (LEB128) and the
/// link's packet follow it.
inline constexpr std::uint8_t link_version = 2;
/// An upper bound on the size of a frame's header: version, layer, cluster key, length of the name, name, incarnation.
inline constexpr std::size_t frame_overhead_bytes_max = 1 + 1 + 8 + 2 + 128 + 10;

/// Hashes a cluster's name. Every frame carries this key in `frame_header::cluster`. It is the FNV-1a (64 bits) of the
/// name, passed through the finalizer of splitmix64.
[[nodiscard]] std::uint64_t cluster_key(std::string_view name) noexcept;

/// The start of every frame. `layer` names the protocol of the payload: membership, gossip or actors. The frame may
/// travel on a different `channel`. For example, a large membership message travels on the gossip channel.
struct frame_header {
  channel layer{};
  std::uint64_t cluster{0};
  std::string_view name;         ///< the sending node's name
  std::uint64_t incarnation{0};  ///< the sending node's incarnation
};

struct frame_view {
  frame_header header;
  byte_view payload;  ///< points into the frame
};

/// A frame consists of the version, `layer`, the cluster key (8 bytes), the sender's name and the sender's incarnation
/// (LEB128). The remaining bytes are the payload. The layers are 0 for membership, 1 for gossip and 2 for actors. The
/// key is little-endian. The name is preceded by its size (LEB128) and has 1 to 128 bytes. The incarnation is not 0.
/// tests/golden/frame-1.hex has an example.
[[nodiscard]] bytes encode_frame(const frame_header& header, byte_view payload);
/// Splits a frame into its header and payload. Fails with `incompatible` for an unknown version or layer, and with
/// `corrupt` for malformed input.
[[nodiscard]] result<frame_view> decode_frame(byte_view frame);
/// Whether the frame's header names this layer. It checks nothing else.
[[nodiscard]] inline bool has_layer(byte_view frame, channel layer) noexcept {
  return frame.size() > 1 && frame[1] == static_cast<std::uint8_t>(layer);
}

}  // namespace muster::cluster
