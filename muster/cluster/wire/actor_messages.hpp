#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "muster/actor/kernel/ref_target.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/delivery_failure.hpp"

/// The messages that nodes exchange on behalf of their actors. See docs/internals/protocols/cluster.md.
namespace muster::cluster {

inline constexpr std::uint8_t envelope_version = 1;
inline constexpr std::size_t path_bytes_max = 4096;
inline constexpr std::size_t message_name_bytes_max = 1024;

/// Identifies an actor within a node. For example, a `tell` names an actor of the receiving node, and an `ended` names
/// an actor of the sending node.
struct actor_key {
  std::string path;
  std::uint64_t incarnation{0};

  friend bool operator==(const actor_key&, const actor_key&) = default;
  friend auto operator<=>(const actor_key&, const actor_key&) = default;
};

/// A message for an actor of the receiving node. In an envelope, it only offers or accepts a link.
struct tell {
  actor_key to;
  std::string name;  ///< the `message_name` of the message's type
  bytes content;
  friend bool operator==(const tell&, const tell&) = default;
};

/// Reports that a `tell` could not be delivered.
struct undelivered {
  actor_key to;
  std::string name;
  delivery_failure reason{};
  friend bool operator==(const undelivered&, const undelivered&) = default;
};

/// Asks the receiving node to send `ended` when one of its actors ends. Answered by `watching` or `watch_refused`.
/// If the actor has already ended, the receiving node may just send `ended`.
///
/// The sender of a `watch`, `unwatch` or `ended` chooses `round`: a higher number for each new request, the same for a
/// retry. The answer repeats the number, so a late answer to an earlier round confirms nothing.
struct watch {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const watch&, const watch&) = default;
};
struct watching {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const watching&, const watching&) = default;
};
/// Refuses a `watch`, because the asking node already has `options::watches_per_node_max` watches on this node.
struct watch_refused {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const watch_refused&, const watch_refused&) = default;
};
/// Cancels a watch. Confirmed by `unwatched`.
struct unwatch {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const unwatch&, const unwatch&) = default;
};
struct unwatched {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const unwatched&, const unwatched&) = default;
};
/// Reports that a watched actor of the sending node has ended. Confirmed by `ended_heard`.
struct ended {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const ended&, const ended&) = default;
};
struct ended_heard {
  actor_key target;
  std::uint64_t round{0};
  friend bool operator==(const ended_heard&, const ended_heard&) = default;
};
/// Asks the receiver to stop one of its actors.
struct stop_request {
  actor_key target;
  stop_when when{};
  friend bool operator==(const stop_request&, const stop_request&) = default;
};

/// A message's position is its kind on the wire. So `undelivered` and `stop_request` keep their places, although no
/// supported release sends them.
using actor_message = std::variant<tell, undelivered, watch, watching, watch_refused, unwatch, unwatched, ended,
                                   ended_heard, stop_request>;

/// The payload of a frame or of a `link_notice::control`. `to` is the incarnation of the receiving node. `sequence`
/// counts the frames from 1, and is always 1 inside a link. A receiver only checks that it is not 0.
struct actor_envelope {
  std::uint64_t to{0};
  std::uint64_t sequence{0};
  actor_message message;
  friend bool operator==(const actor_envelope&, const actor_envelope&) = default;
};

/// Encodes the version (1), `to`, `sequence`, a kind byte, and the message's fields. Incarnations, rounds and the
/// sequence number are LEB128, and each text is preceded by its size. tests/golden/actors-1.hex has examples.
[[nodiscard]] bytes encode(const actor_envelope& envelope);
/// Parses an `actor_envelope`. Fails with `incompatible` for an unknown version or kind, and with `corrupt` for
/// malformed or oversized fields.
[[nodiscard]] result<actor_envelope> decode_actor_envelope(byte_view input);
/// An upper bound on the payload size of a `tell`, excluding its content.
[[nodiscard]] std::size_t tell_overhead_bytes_max(std::string_view path, std::string_view name) noexcept;

}  // namespace muster::cluster
