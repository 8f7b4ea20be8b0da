#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "muster/actor/remote_ref.hpp"
#include "muster/base/instant.hpp"
#include "muster/message/codec.hpp"
#include "muster/placement/pinned_keys.hpp"

namespace muster::placement {

/// Hosts that have agreed to form the majority among themselves, or a proposal for that.
struct host_set {
  std::uint64_t number{0};  ///< a later set has a higher number; 0 before the first agreement
  std::set<actor_node> hosts{};

  friend bool operator==(const host_set&, const host_set&) = default;
};

/// A node's part in the agreement on the hosts (host_majority.hpp).
struct host_ballot {
  bool is_candidate{false};                                       ///< the node wants to be one of the agreed hosts
  std::chrono::duration<std::int32_t, std::milli> lease_time{0};  ///< how long the node relies on a vote
  /// The incarnation with which the process first became a candidate. It keeps its vote when it has to rejoin.
  node_incarnation first_incarnation{UINT64_MAX};
  /// The last agreed set that the node knows, followed by its own proposals since then. Never empty.
  std::vector<host_set> sets{host_set{}};
  std::set<actor_node> gone{};  ///< the hosts in `sets` that have provably stopped

  friend bool operator==(const host_ballot&, const host_ballot&) = default;
};

/// The state that a node announces to its peers for one singleton or one kind of entities. A *slot* is a group of these
/// actors that always run on the same node (slots.hpp).
struct announcement {
  bool is_host{false};  ///< the node is ready to run these actors
  /// A hash of the members that this node knows, except those assumed to have stopped their actors. A node becomes a
  /// host only when the others report the same hash, because a member that it does not know yet might own a slot.
  std::uint64_t members_hash{0};
  slot_set claimed{};  ///< the node runs actors for these slots, or wants to
  slot_set open{};     ///< the node accepts messages for these slots
  /// The slots that another node may take over, because this node claims them only for the unfinished actors in
  /// `pinned`.
  slot_set yielded{};
  pinned_keys pinned{};
  bool needs_actors{false};  ///< the node is leaving, and its unfinished work may still need these actors
  /// True if the node accepts the unhandled messages (the backlog) of an actor that moves to it, and delivers them
  /// before that actor's waiting messages.
  bool takes_backlogs{false};
  std::optional<host_ballot> ballot{};  ///< nullopt if the node needs no majority of the hosts

  friend bool operator==(const announcement&, const announcement&) = default;
};

/// The only message of the placement protocol (docs/internals/protocols/placement.md). It holds the sender's whole
/// state, so a later status replaces a lost one.
struct status {
  static constexpr std::string_view message_name = "muster.placement.status";
  static constexpr bool skips_dead_letter = true;  // no dead letter is made if the receiver has stopped

  actor_node from;
  std::uint64_t version{0};    ///< rises with each change of `announced`
  std::uint64_t confirmed{0};  ///< the `version` of the last status that the sender has processed from the receiver
  bool wants_answer{false};
  announcement announced{};
  // The times are sent only with a ballot.
  instant sent_at{instant::min()};  ///< by the sender's clock
  instant echo{instant::min()};     ///< the `sent_at` of the last status that the sender has had from the receiver

  friend bool operator==(const status&, const status&) = default;
};

/// Writes a bitmap without its trailing zero words.
void write_slots(slot_set slots, message::writer& into);
[[nodiscard]] slot_set read_slots(message::reader& from);

}  // namespace muster::placement

/// A status must not overtake earlier messages. A host that gives up a slot takes a peer's confirming status as proof
/// that all of that peer's messages for the slot have arrived.
template <>
inline constexpr bool muster::actor_kernel::is_barrier_message<muster::placement::status> = true;

/// The message `muster.placement.status` is a block with these fields, as tests/golden/placement-*.hex show. The
/// hash of the members is the XOR of their `hash_text(name, incarnation)`. A set of slots is a block of 64-bit words,
/// lowest slot first, without trailing zero words. The ballot and the two times are left out if there is no ballot. The
/// field before them is then left out if it is false, and then the three before that if all are empty.
template <>
struct muster::codec<muster::placement::status> {
  static void write(const placement::status& value, message::writer& into);
  static placement::status read(message::reader& from);
};
