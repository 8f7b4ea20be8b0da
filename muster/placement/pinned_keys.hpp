#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/placement/slots.hpp"

namespace muster::placement {

/// A key whose actor stays on a node until it has finished its work, although the rest of its slot moves on. See
/// docs/internals/protocols/placement.md.
struct pinned_key {
  static constexpr std::size_t encoded_bytes = 5;
  /// As a `needed_depth`: the actor needs all of its messages, because any of them may end a wait for a promise.
  static constexpr std::uint8_t all_messages = UINT8_MAX;

  key_hash hash{0};
  /// The minimum nesting depth (`request_record::depth`) of the asks that the actor still serves, because its own work
  /// may be waiting for them. 0 means that it serves no asks.
  std::uint8_t needed_depth{0};

  friend bool operator==(const pinned_key&, const pinned_key&) = default;
};

/// The keys whose actors are still finishing their work on a node, sorted by hash and without duplicates.
using pinned_keys = std::vector<pinned_key>;

/// Sorts the keys by hash and removes duplicates. Among duplicates, it keeps the key whose `needed_depth` admits the
/// most asks.
[[nodiscard]] pinned_keys sorted(std::vector<pinned_key> keys);
/// Returns the entry of `keys` with this hash, or null.
[[nodiscard]] const pinned_key* find_pinned(const pinned_keys& keys, key_hash hash) noexcept;
[[nodiscard]] slot_set slots_of(const pinned_keys& keys) noexcept;

}  // namespace muster::placement
