#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/cluster/delivery_failure.hpp"

/// The control messages with which nodes negotiate and operate a link. See docs/internals/protocols/links.md.
namespace muster::cluster::link_notice {

inline constexpr std::string_view prefix = "muster.link.";

/// `offer` and `accept` negotiate a link. Each is sent as a `tell` in an `actor_envelope` to `offer_path`, where no
/// actor lives. They are the only messages of this layer that travel outside a link.
inline constexpr std::string_view offer = "muster.link.offer";
inline constexpr std::string_view accept = "muster.link.accept";
inline constexpr std::string_view offer_path = "/system/cluster/link";

/// Carries an `actor_envelope` with a message of the watch protocol.
inline constexpr std::string_view control = "muster.link.control";
/// Stops the actor to which it is addressed. The content is a `stop_when`.
inline constexpr std::string_view stop = "muster.link.stop";
/// Flow control messages: a sender requests credit with a `mark`, and the receiving node grants it with a `credit`.
/// Both carry the path of the receiving actor, and their content is a `links::progress`.
inline constexpr std::string_view mark = "muster.link.mark";
inline constexpr std::string_view credit = "muster.link.credit";
/// Reports a message that could not be delivered. The content is a `late_failure`, and the notice has the same path and
/// incarnation as the failed message.
inline constexpr std::string_view undelivered = "muster.link.undelivered";

/// A guest's request to its gateway, or the answer (guests/wire.hpp).
inline constexpr std::string_view guest = "muster.link.guest";
/// Announces a message type before the first message of that type. The content is two strings: the type's name and its
/// byte layout (shape.hpp).
inline constexpr std::string_view shape = "muster.link.shape";
inline constexpr std::string_view shape_path = "/system/cluster/shapes";

/// Reports a message that failed after it had entered its mailbox: it could not be decoded, or its receiver stopped.
struct late_failure {
  delivery_failure reason{};
  std::string name;
  std::vector<std::uint64_t> asks;  ///< the sending node's asks that must fail
  bool is_reported{false};          ///< unused, but it has a byte before `cause`
  std::string cause{};              ///< why the content could not be read

  friend bool operator==(const late_failure&, const late_failure&) = default;
};

[[nodiscard]] bytes encode(const late_failure& failure);
[[nodiscard]] std::optional<late_failure> decode_late_failure(byte_view input);

}  // namespace muster::cluster::link_notice
