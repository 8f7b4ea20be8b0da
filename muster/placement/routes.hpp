#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "muster/placement/pinned_keys.hpp"

namespace muster::placement {

/// Other nodes, each with the slots (groups of actors) for which it currently accepts messages.
using remote_slots = std::vector<std::pair<actor_node, slot_set>>;

/// Which node runs each slot of one singleton or one kind of entities, as agreed with the peers (see `ownership`).
struct routes {
  slot_set local{};  ///< the slots whose messages are delivered on this node
  remote_slots remote{};
  /// For each other node, the keys whose actors are still finishing their work there.
  std::vector<std::pair<actor_node, pinned_keys>> pinned{};
  bool has_successor{false};  ///< there are other hosts, and all of them accept a leaving actor's unhandled messages
};

/// Says where the messages for a key go. Not thread-safe: the `dispatcher` uses it under a lock.
class route_table {
 public:
  /// The old host on which an actor is finishing its work during a handoff. Meanwhile, other messages for the actor
  /// wait on every node.
  struct holder {
    const actor_node* node;  ///< null for this node
    std::uint8_t needed_depth;
  };

  [[nodiscard]] const slot_set& local() const noexcept { return current_.local; }
  [[nodiscard]] bool has_successor() const noexcept { return current_.has_successor; }
  [[nodiscard]] const actor_node* remote_owner(std::size_t slot) const;
  [[nodiscard]] std::optional<holder> holder_of(key_hash hash) const;
  /// True if the key's actor is on the remote node `host`. That is the node on which the actor is still finishing its
  /// work, if any, and otherwise the owner of its slot.
  [[nodiscard]] bool is_at(key_hash hash, const actor_node& host) const;
  /// True if the key's slot has stopped being local, but no other node can start an actor for the key yet. Messages
  /// that were meant for this node's actor are then still delivered here. If they were forwarded to the next owner,
  /// later messages could overtake them.
  [[nodiscard]] bool is_leaving(key_hash hash) const;
  [[nodiscard]] const pinned_keys& own_pinned() const noexcept { return own_pinned_; }
  [[nodiscard]] const slot_set& own_pinned_slots() const noexcept { return own_pinned_slots_; }

  void update(routes current);
  void set_own_pinned(pinned_keys keys, const slot_set& stopping);
  /// Records that the slot has no actor left on this node.
  void handle_vacated(std::size_t slot) noexcept { vacating_[slot] = false; }
  /// Forgets the local slots after this node has lost its lease. Other nodes may have taken them over, so no actor
  /// starts here until the next `update`.
  void handle_lost_lease() noexcept;

 private:
  routes current_;
  slot_set vacating_;  // the slots that this node is giving up, and that may still have actors here
  pinned_keys own_pinned_;
  slot_set own_pinned_slots_;
};

}  // namespace muster::placement
