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

/// These two are sent as a `tell` in an `actor_envelope`, to a path without an actor. So an older node answers an offer
/// with `undelivered`.
inline constexpr std::string_view offer = "muster.link.offer";
inline constexpr std::string_view accept = "muster.link.accept";
inline constexpr std::string_view offer_path = "/system/cluster/link";

/// An `actor_envelope` about a watch.
inline constexpr std::string_view control = "muster.link.control";
/// Stops its receiver. The content is a `stop_when`.
inline constexpr std::string_view stop = "muster.link.stop";
/// A `links::progress`. Credit has the heading of its mark, which names an actor of the node that sends the credit.
inline constexpr std::string_view mark = "muster.link.mark";
inline constexpr std::string_view credit = "muster.link.credit";
/// A `late_failure`, with the path and incarnation of the failed message.
inline constexpr std::string_view undelivered = "muster.link.undelivered";

/// A guest's request to its gateway, or the answer (guests/wire.hpp).
inline constexpr std::string_view guest = "muster.link.guest";
/// A message name and its shape (shape.hpp), as two strings. It precedes the first such message.
inline constexpr std::string_view shape = "muster.link.shape";
inline constexpr std::string_view shape_path = "/system/cluster/shapes";

/// A message had entered its mailbox, but could not be decoded there, or its receiver has stopped.
struct late_failure {
  delivery_failure reason{};
  std::string name;
  std::vector<std::uint64_t> asks;  ///< see `actor_kernel::asks_named_in`
  bool is_reported{false};          ///< it is a dead letter of the receiving node, so only the asks need to know
  std::string cause{};  ///< why the content could not be read; releases before 0.8.0 neither send nor read it

  friend bool operator==(const late_failure&, const late_failure&) = default;
};

[[nodiscard]] bytes encode(const late_failure& failure);
[[nodiscard]] std::optional<late_failure> decode_late_failure(byte_view input);

}  // namespace muster::cluster::link_notice
