#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"
#include "muster/membership/messages.hpp"

namespace muster::membership {

/// The protocol versions that this build speaks. Each message carries one of them, or `handshake_version`.
/// Version 2 has the same bytes as version 1. It only shows in a handshake that the sender is newer than 0.9.0.
/// Messages are sent with the lowest version, which every member can read.
inline constexpr version_range supported_versions{.min = 1, .max = 2};

/// The versions in a `hello` that must get no answer. A node of 0.9.0 with a derived name sends such a `hello` to each
/// seed, and gives up its join if that is refused.
inline constexpr version_range probed_versions{.min = 255, .max = 255};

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
