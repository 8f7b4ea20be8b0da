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
  removed,      ///< was unreachable for too long, or was replaced by a successor
};

[[nodiscard]] std::string_view to_string(event_kind value) noexcept;

enum class phase : std::uint8_t {
  joining,  ///< no seed has answered yet; the process serves, and others may join it
  joined,
  leaving,
  ended,
};

[[nodiscard]] std::string_view to_string(phase value) noexcept;

/// Totals since the participant started.
struct counters {
  std::uint64_t messages_received{0};
  std::uint64_t messages_sent{0};
  std::uint64_t bytes_sent{0};
  std::uint64_t malformed{0};       ///< could not be decoded
  std::uint64_t from_strangers{0};  ///< of a kind that only members may send
  std::uint64_t from_removed{0};    ///< sent by removed incarnations, which get a notice
  std::uint64_t misdirected{0};     ///< meant for another incarnation
  std::uint64_t impersonated{0};    ///< the sender's name differs from its certificate
  std::uint64_t other_cluster{0};
  std::uint64_t over_bound{0};  ///< members that were not added because of members_max
  std::uint64_t probes{0};
  std::uint64_t probes_failed{0};
  std::uint64_t suspicions{0};   ///< raised by this participant
  std::uint64_t refutations{0};  ///< suspicions that this participant has refuted
  std::uint64_t tables_sent{0};  ///< counts each part of a table
  std::uint64_t pauses{0};       ///< how often this process was paused
};

/// A copy of the participant's figures, for metrics and `members`. It is cheap enough to make for every scrape.
struct status {
  membership::phase phase{phase::joining};
  std::size_t up{0};  ///< includes this member and suspects
  std::size_t suspected{0};
  std::size_t unreachable{0};
  std::size_t remembered{0};  ///< removed incarnations
  std::size_t pending_news{0};
  std::size_t awareness{0};         ///< 0: healthy
  std::size_t size_to_remember{0};  ///< `options::former_size` for the next incarnation
  membership::counters counters;
};

}  // namespace muster::membership
