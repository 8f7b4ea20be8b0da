#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "muster/actor/actor_address.hpp"

/// Decides which node runs a singleton or an entity. An entity is an actor that is identified by a string, its *key*.
/// Keys are hashed into slots, and each slot is assigned to one of the *hosts*, the nodes that can run these actors.
/// All nodes must compute the same results, so these functions are part of the protocol.
namespace muster::placement {

inline constexpr std::size_t slots_max = 1024;
using slot_set = std::bitset<slots_max>;

enum class layout : std::uint8_t {
  singleton,  ///< one slot, on the oldest host
  entities,   ///< `slots_max` slots, spread over all hosts
};

[[nodiscard]] constexpr std::size_t slot_count(layout kind) noexcept {
  return kind == layout::singleton ? 1 : slots_max;
}

using key_hash = std::uint32_t;
[[nodiscard]] key_hash hash_of(layout kind, std::string_view key) noexcept;
[[nodiscard]] constexpr std::size_t slot_of(key_hash hash) noexcept { return hash % slots_max; }
[[nodiscard]] inline std::size_t slot_of(layout kind, std::string_view key) noexcept {
  return slot_of(hash_of(kind, key));
}

/// The slots that belong on `host` if `others` are the other hosts.
[[nodiscard]] slot_set share_of(layout kind, const actor_node& host, std::span<const actor_node> others);

}  // namespace muster::placement
