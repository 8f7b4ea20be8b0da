#pragma once

#include <cstdint>
#include <string_view>

#include "muster/actor/remote_ref.hpp"
#include "muster/message/codec.hpp"
#include "muster/placement/kept_keys.hpp"

namespace muster::placement {

/// The state that a node announces to its peers for one singleton or one kind of entities. A *slot* is a group of these
/// actors that always run on the same node (slots.hpp).
struct announcement {
  bool is_host{false};  ///< the node is ready to run these actors
  /// A hash of the members that this node knows, except those assumed to have stopped their actors. A node becomes a
  /// host only when the others report the same hash, because a member that it does not know yet might own a slot.
  std::uint64_t members_hash{0};
  slot_set claimed{};  ///< the node runs actors for these slots, or wants to
  slot_set open{};     ///< the node accepts messages for these slots
  /// The slots that another node may take over, because this node claims them only for the unfinished actors in `kept`.
  slot_set yielded{};
  kept_keys kept{};
  bool needs_actors{false};  ///< the node is leaving, and its unfinished work may still need these actors
  /// True if the node accepts the unhandled messages (the backlog) of an actor that moves to it, and delivers them
  /// before that actor's waiting messages.
  bool takes_backlogs{false};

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

template <>
struct muster::codec<muster::placement::status> {
  static void write(const placement::status& value, message::writer& into);
  static placement::status read(message::reader& from);
};
