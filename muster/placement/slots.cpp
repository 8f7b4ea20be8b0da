#include "muster/placement/slots.hpp"

#include <tuple>

#include "muster/gossip/stable_hash.hpp"

namespace muster::placement {

key_hash hash_of(layout kind, std::string_view key) noexcept {
  return kind == layout::singleton ? 0 : static_cast<key_hash>(gossip::hash_text(key));
}

slot_set share_of(layout kind, const actor_node& host, std::span<const actor_node> others) {
  // Start with all slots, then remove those that belong on another host.
  slot_set share = ~slot_set{} >> (slots_max - slot_count(kind));
  const std::uint64_t own_hash = gossip::hash_text(host.name);
  for (const actor_node& other : others) {
    if (kind == layout::singleton) {
      // The oldest host gets the singleton. A node's incarnation is based on its start time, so lower means older.
      if (std::tie(other.incarnation, other.name) < std::tie(host.incarnation, host.name)) share.reset();
      continue;
    }
    // Rendezvous hashing (Thaler, Ravishankar, 1998): each slot (a group of keys) goes to the host with the highest
    // hash for it. When a host joins or leaves, only that host's slots move.
    const std::uint64_t other_hash = gossip::hash_text(other.name);
    for (std::size_t slot = 0; slot < slots_max; ++slot) {
      if (gossip::mixed(other_hash + slot) > gossip::mixed(own_hash + slot)) share.reset(slot);
    }
  }
  return share;
}

}  // namespace muster::placement
