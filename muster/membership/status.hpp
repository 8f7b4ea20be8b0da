#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster::membership {

/// The changes of a member's state.
enum class event_kind : std::uint8_t {
  up,           ///< a new member
  unreachable,  ///< does not answer
  reachable,    ///< answers again
  left,         ///< left gracefully; no `removed` follows
  removed,      ///< was unreachable for too long, or a newer process has taken its name or address
};

[[nodiscard]] std::string_view to_string(event_kind value) noexcept;

enum class phase : std::uint8_t {
  joining,  ///< no seed has answered yet; the process works as a member, and others may join it
  joined,
  leaving,
  ended,
};

[[nodiscard]] std::string_view to_string(phase value) noexcept;

/// Totals since the start of the `participant`, which runs the membership protocol in this process.
struct counters {
  std::uint64_t messages_received{0};
  std::uint64_t messages_sent{0};
  std::uint64_t bytes_sent{0};
  std::uint64_t malformed{0};         ///< received messages that were undecodable or invalid
  std::uint64_t from_non_members{0};  ///< messages from non-members, of a kind that only members may send
  std::uint64_t from_removed{0};      ///< messages from processes that were removed from the cluster
  std::uint64_t misdirected{0};       ///< messages for another incarnation (run of a process) at this address
  std::uint64_t impersonated{0};      ///< messages whose sender's name differs from that in its certificate
  std::uint64_t other_cluster{0};
  std::uint64_t over_bound{0};  ///< members that were not added because of members_max
  std::uint64_t probes{0};
  std::uint64_t probes_failed{0};
  std::uint64_t suspicions{0};   ///< how often this participant has raised a suspicion against a member
  std::uint64_t refutations{0};  ///< how often this participant has refuted a suspicion of itself
  std::uint64_t tables_sent{0};  ///< messages that carried all or a part of the member table
  std::uint64_t pauses{0};       ///< how often a timer was so late that this process must have been suspended
};

/// A snapshot of the participant's state and counters. It is cheap enough to make for every request for metrics.
struct status {
  membership::phase phase{phase::joining};
  std::size_t up{0};  ///< reachable members, including this one and the suspected ones
  std::size_t suspected{0};
  std::size_t unreachable{0};
  std::size_t remembered{0};        ///< removed incarnations that this participant still remembers
  std::size_t pending_updates{0};   ///< claims about members that are queued for gossip
  std::size_t awareness{0};         ///< rises with each sign that this process is slow; 0 is healthy
  std::size_t size_to_remember{0};  ///< the cluster size to pass as `options::former_size` if this process rejoins
  membership::counters counters;
};

}  // namespace muster::membership
