#pragma once

#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// The protocol versions that this build supports for a session between a master and a slave. Release 0.9.0 has only
/// version 1.
inline constexpr version_range supported_versions{.min = 1, .max = 2};
inline constexpr std::uint8_t version_with_arbiter_state = 2;

/// The version byte of the handshake messages: `describe`, `description`, `open` and `refused`. It never changes, so
/// these messages may only gain fields at their end.
inline constexpr std::uint8_t handshake_version = 0;

/// Encodes a message as a version byte, a kind byte and the fields. Pass the negotiated version of the session;
/// handshake messages ignore it and have version 0.
[[nodiscard]] bytes encode(const message& content, std::uint8_t session_version);

/// Fails with `incompatible` for a version or kind that this build does not know, and with `corrupt` for any other
/// malformed input. Never allocates more than a small multiple of the input's size.
[[nodiscard]] result<message> decode(byte_view input);

}  // namespace muster::grid::replication
