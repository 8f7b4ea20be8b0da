#include "muster/placement/pinned_keys.hpp"

#include <algorithm>
#include <tuple>

namespace muster::placement {

pinned_keys sorted(std::vector<pinned_key> keys) {
  const auto rank = [](const pinned_key& key) {
    return std::tuple{key.hash, key.needed_depth != pinned_key::all_messages, key.needed_depth == 0, key.needed_depth};
  };
  std::sort(keys.begin(), keys.end(), [&](const pinned_key& a, const pinned_key& b) { return rank(a) < rank(b); });
  const auto has_same_hash = [](const pinned_key& a, const pinned_key& b) { return a.hash == b.hash; };
  keys.erase(std::unique(keys.begin(), keys.end(), has_same_hash), keys.end());
  return keys;
}

const pinned_key* find_pinned(const pinned_keys& keys, key_hash hash) noexcept {
  const auto found = std::ranges::lower_bound(keys, hash, {}, &pinned_key::hash);
  return found != keys.end() && found->hash == hash ? &*found : nullptr;
}

slot_set slots_of(const pinned_keys& keys) noexcept {
  slot_set slots;
  for (const pinned_key& key : keys) slots[slot_of(key.hash)] = true;
  return slots;
}

}  // namespace muster::placement
