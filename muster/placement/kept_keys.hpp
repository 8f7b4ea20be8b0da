#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/placement/slots.hpp"

namespace muster::placement {

/// A key whose actor stays on a node until it has finished its work, although the rest of its slot moves on. See
/// docs/internals/protocols/placement.md.
struct kept_key {
  static constexpr std::size_t encoded_bytes = 5;

  key_hash hash{0};
  /// The actor still serves asks with at least this `request_record::depth`, because its own work may be waiting for
  /// them. 0 means that it serves none.
  std::uint8_t needed_depth{0};

  friend bool operator==(const kept_key&, const kept_key&) = default;
};

/// Sorted by hash, without duplicates.
using kept_keys = std::vector<kept_key>;

/// Sorts the keys. Of those with the same hash, it keeps the one that serves the most asks.
[[nodiscard]] kept_keys sorted(std::vector<kept_key> keys);
/// Returns null if the key is not kept.
[[nodiscard]] const kept_key* find_kept(const kept_keys& keys, key_hash hash) noexcept;
[[nodiscard]] slot_set slots_of(const kept_keys& keys) noexcept;

}  // namespace muster::placement
