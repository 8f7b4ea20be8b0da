#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"
#include "muster/membership/messages.hpp"

/// The wire format. Integers are LEB128, or little-endian if a width in bytes follows in parentheses. Strings and blobs
/// are preceded by their size, and bounds.hpp has the largest sizes. An enum is one byte, numbered from 0.
///
///     message   version (1) | kind (1) | sender's name | sender's incarnation (8) |
///               receiver's incarnation (8, 0: any) | body | updates
///     updates   count | claim...                     ping, ack, ping_request, nack and gossip only
///     claim     flags (1) | name | incarnation (8) | rest
///     flags     bits 0-2: alive, suspect, unreachable, left or removed; bit 3: has address and meta
///     rest      if left or removed: seconds for which the claim is remembered
///               otherwise: counter | accuser's incarnation (8), if suspect | address and meta, if bit 3 is set
///
/// tests/golden/membership-1.hex shows the body of each kind, and membership-2.hex what a search appends to a `hello`.
/// In `records`, a 128-bit mask of the wanted buckets follows `bucket_count`, unless that is 0.
///
/// Two claims carry other information:
/// - An `ack` says that its sender is established with the claim that a member named "established", of incarnation 1
///   and without an address, is alive.
/// - A table ends with a claim about a member named "waiting" while its sender waits for its cluster (seed_wait.hpp).
///   The counter holds the remaining milliseconds.
///
/// A table's hashes use mix, the finalizer of splitmix64:
/// - A member's key is mix(FNV-1a-64(name) ^ mix(incarnation)).
/// - A member's entry is mix(key ^ mix(2 * counter + u + 1)), where u is 1 for an unreachable member and otherwise 0.
/// - With c buckets, bucket i is the XOR of the entries with key mod c = i.
/// - The root (the whole table's hash) is the XOR of all entries and of mix(number of members).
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

/// How many bytes a claim takes in `message::updates` or `records::table`.
[[nodiscard]] std::size_t encoded_bytes(const claim& claim) noexcept;

/// Decodes a message. The strings and blobs in the result are views into `input`. Fails with `incompatible` for an
/// unknown version or kind, and with `corrupt` for malformed input or an oversized field. Allocates at most a small
/// multiple of the input's size.
[[nodiscard]] result<message> decode(byte_view input);

}  // namespace muster::membership
