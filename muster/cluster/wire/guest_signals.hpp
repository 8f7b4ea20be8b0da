#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster::guests {

/// The protocol between guests and members; see docs/internals/protocols/guests.md. A guest's *gateway* is the member
/// to which it is connected. A *visit* is the guest's session with one gateway.
/// Everything in this folder is internal.

inline constexpr duration ping_interval = std::chrono::seconds{2};
/// A gateway closes a guest's connection that is silent for this long.
inline constexpr duration guest_connection_timeout = std::chrono::seconds{10};
/// How often a guest sends a keepalive to the members that it has contacted. Without one, they forget the guest after
/// `contact_timeout`.
inline constexpr duration reminder_interval = std::chrono::seconds{5};
inline constexpr duration contact_timeout = std::chrono::seconds{30};
/// The limit on the keys that a guest follows. Above it, the guest stops following its oldest key.
inline constexpr std::size_t followed_keys_max = 16'384;

// --- Signals: single frames, which may be lost. ---

/// A signal is the payload of an actor frame. "n" is a number in LEB128. tests/golden/guests-1.hex has examples.
///
///     version (one byte, 3) | kind (one byte) | visit n | guest's name | its incarnation n | member's name | body
enum class signal_kind : std::uint8_t {
  /// `member` names the guest's last gateway. If the guest calls an address that DNS has not confirmed, the body has
  /// the guest's seeds, each followed by a line feed.
  hello,
  welcome,  ///< answers `hello` and `ping`
  refused,  ///< rejects the guest; the body has the reason
  ping,
  to_member,  ///< carries a link's frame; with an empty body, it only tells the member the route to the guest
  to_guest,   ///< carries a link's frame; with an empty body, it asks the guest to announce its route
  bye,        ///< tells one member that the guest is leaving
};

struct signal {
  signal_kind kind{};
  std::uint64_t visit{0};  ///< the number of the guest's session; it rises with each new session
  std::string_view guest{};
  std::uint64_t guest_incarnation{0};
  std::string_view member{};
  byte_view body{};
};

/// A decoded frame of the guest protocol. Its views point into the frame's bytes.
struct received_signal {
  frame_header from;
  signal content;
};

[[nodiscard]] shared_frame encode_signal(std::uint64_t cluster, const actor_node& sender, const signal& content);
/// Decodes a frame of the guest protocol. Returns nothing for any other frame, or for a malformed one.
[[nodiscard]] std::optional<received_signal> decode_signal(byte_view frame);

// --- Notices on the link between a guest and its gateway. ---

struct request {
  enum class verb : std::uint8_t { follow_members, follow_key, drop_key, list_keys };
  verb wanted{};
  std::string key{};  ///< the key; for `list_keys`, a prefix of keys
};

struct listed_member {
  member state;
  bool is_hidden{false};  ///< the member's actors appear in a listing's `all_refs`, but not in `refs`
  bool is_old{false};     ///< unused; a gateway sends false, because a guest of 0.9.0 reads it
};
using member_list = std::vector<listed_member>;

struct row {
  actor_node node;
  std::string path;
  std::uint64_t incarnation{0};
  std::string type;

  friend auto operator<=>(const row&, const row&) = default;
};

/// A long answer is split into any number of `more` parts and one `last` part. `added` and `removed` mark later
/// changes.
enum class part : std::uint8_t { more, last, added, removed };

/// The registrations under one key, which a gateway sends in answer to `follow_key`, or a later change to them.
struct key_rows {
  std::string key{};
  part kind{};
  std::vector<row> items{};
};

struct key_counts {
  part kind{};
  std::vector<key_count> items{};
};

using notice_content = std::variant<request, member_list, key_rows, key_counts>;

struct notice {
  std::uint64_t visit{0};
  notice_content content;
};

[[nodiscard]] bytes encode_notice(std::uint64_t visit, const notice_content& content);
[[nodiscard]] std::optional<notice> decode_notice(byte_view input);

}  // namespace muster::cluster::guests
