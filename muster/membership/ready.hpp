#pragma once

// A `participant` runs the membership protocol in one process. Its *driver* is the code that fetches the effects below
// with `participant::poll_ready` and carries them out.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/messages.hpp"
#include "muster/membership/status.hpp"

namespace muster::membership {

/// The traffic class. The driver keeps probes (the pings that detect failures, and their answers) apart from bulk data,
/// so that sending a large member table delays no probe.
enum class traffic : std::uint8_t { probe, gossip, bulk };

/// A message to send, at most once and without blocking. The driver may drop it when the peer's queue is full.
struct outgoing {
  member_ptr to;        ///< if null, the message goes to `address`
  std::string address;  ///< set only if `to` is null
  traffic kind{};
  bytes content;

  [[nodiscard]] const std::string& destination() const noexcept { return to ? to->address : address; }
};

/// A change of the member list. Each incarnation (one run of a process) gets one `up`, then alternately `unreachable`
/// and `reachable`, and finally `left` or `removed`.
struct event {
  event_kind kind{};
  member_ptr member;

  friend bool operator==(const event&, const event&) = default;
};

/// Reports that the direct link to a member has broken or recovered. A link is *broken* if the member has answered only
/// indirect probes for `options::suspicion_time`. It stops counting as broken when the member answers directly, or is
/// removed.
struct link_change {
  member_ptr member;
  bool is_broken{false};
};

/// This process was removed from the cluster while it was alive. The driver replaces the `participant` with a new
/// one whose incarnation is higher than `above`. The other members forget the old incarnation's state.
struct rejoin {
  incarnation above;
  std::string invited_by;          ///< the address of the member that told us to rejoin; may be empty
  std::vector<std::string> seeds;  ///< `options::seeds` except our address, plus live members if `invited_by` is empty
  std::string reason;              ///< why this process must rejoin, as a text for the log
};

/// A process has refused our join request. The participant keeps trying that process and the other seeds.
struct join_refusal {
  std::string address;
  refusal reason{};
  std::string message;  ///< the problem and its remedy
};

/// A member has answered our join request with its whole table.
struct join_answer {
  member_ptr member;
  /// Until when this process must still wait for a running cluster to contact it; see `seed_wait`.
  instant seed_wait_end;
};

/// The effects for the driver to carry out. It must apply `events` and `serves` before `silenced`. If `ended()` is
/// true, no more effects follow.
struct ready {
  std::vector<outgoing> messages;
  std::vector<event> events;
  std::vector<link_change> links;
  /// `participant::members()` has changed. The new list is built only when that function is called.
  bool members_changed{false};
  /// This process has joined its cluster or started a new one. Reported once.
  bool joined{false};
  std::vector<join_refusal> refusals;
  std::vector<join_answer> answered_seeds;
  /// With keep_majority: whether this process *serves*, that is, may do work that only one side of a split may do. Set
  /// only on a change; a participant starts out serving.
  std::optional<bool> serves;
  /// Unreachable members whose work may now be taken over. With keep_majority they have certainly stopped serving.
  /// Without it, each member is listed as soon as it is unreachable, although it may still serve. The caller keeps
  /// each entry until that member is reachable again. If the field `serves` above is set, the caller first discards all
  /// entries that it has kept. The members whose work may still be taken over will be listed again.
  std::vector<member_ptr> silenced;
  /// This process has left the cluster gracefully.
  bool left{false};
  /// Set if this process must rejoin. The driver then replaces this participant with a new incarnation.
  std::optional<membership::rejoin> rejoin;
  /// With keep_majority: this process is on the losing side of a split and must leave the cluster. The string gives the
  /// reason. The driver may make a new participant, as after `rejoin`.
  std::optional<std::string> must_leave;
  /// Another running process has the same name as this process. The string is a message with the other process's
  /// address.
  std::optional<std::string> replaced;

  [[nodiscard]] bool ended() const noexcept { return left || rejoin || must_leave || replaced; }
  [[nodiscard]] bool empty() const noexcept {
    return messages.empty() && events.empty() && links.empty() && !members_changed && !joined && refusals.empty() &&
           answered_seeds.empty() && !serves && silenced.empty() && !ended();
  }
};

}  // namespace muster::membership
