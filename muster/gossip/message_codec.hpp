#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/gossip/messages.hpp"

namespace muster::gossip {

/// The first byte of every message.
inline constexpr std::uint8_t wire_version = 1;

/// The longest text that `decode` accepts, regardless of `gossip::options`.
inline constexpr std::size_t wire_text_bytes_max = 65'535;
/// The largest number of `chunk` messages in the transfer of one node's registrations.
inline constexpr std::uint32_t wire_chunks_max = 1U << 20U;

/// Encodes a message as a version byte, a kind byte (the index in the variant) and the fields. Integers are LEB128,
/// hashes are 8 bytes little-endian, and texts are preceded by their size. Within a list of operations, a path, type or
/// actor incarnation is omitted if it equals that of the previous operation.
///
/// An operation is a flag byte, the key, the path, the actor's incarnation and the type. Flag 1 marks a removal. Flags
/// 2, 4 and 8 mean that the path, the incarnation or the type is omitted. The first operation is compared with empty
/// texts and incarnation 0. tests/golden/gossip-1.hex shows each kind of message.
[[nodiscard]] bytes encode(const message& content);

/// Decodes a message. Fails with `incompatible` for an unknown version or kind, and with `corrupt` for malformed input.
/// Allocates at most a small multiple of the input's size. Consecutive operations share equal paths and types.
[[nodiscard]] result<message> decode(byte_view input);

/// An upper bound on the encoded size.
[[nodiscard]] std::size_t encoded_bytes_max(const registration& registration) noexcept;
[[nodiscard]] std::size_t encoded_bytes_max(const origin_id& origin) noexcept;

/// An upper bound on the size of a message's fixed fields. It excludes the `origin_id` and list items such as
/// operations. A message with several `origin_update`s needs this much for each.
inline constexpr std::size_t message_overhead_bytes = 64;

}  // namespace muster::gossip
