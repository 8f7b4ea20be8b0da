#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"
#include "muster/membership/messages.hpp"

namespace muster::membership {

/// The protocol versions that this build speaks. Each message carries one of them, or `handshake_version`.
inline constexpr version_range supported_versions{.min = 1, .max = 1};

/// The version byte of `hello`, `refused` and `removed_notice`. It is the same in every build, and new fields are only
/// added at the end of these messages. So two builds can always tell each other that they have no common version.
inline constexpr std::uint8_t handshake_version = 0;

/// Encodes a message without checking any size. The caller must keep each field within its limit in bounds.hpp, and can
/// use `encoded_bytes` to decide how many claims fit into the message.
[[nodiscard]] bytes encode(const message& message);

/// How many bytes a claim takes in `message::news` or `records::table`.
[[nodiscard]] std::size_t encoded_bytes(const claim& claim) noexcept;

/// Decodes a message. The strings and blobs in the result are views into `input`. Fails with `incompatible` for an
/// unknown version or kind, and with `corrupt` for malformed input or an oversized field. Allocates at most a small
/// multiple of the input's size.
[[nodiscard]] result<message> decode(byte_view input);

}  // namespace muster::membership
