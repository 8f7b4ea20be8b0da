#include "muster/placement/kept_keys.hpp"

#include <algorithm>
#include <tuple>

namespace muster::placement {

kept_keys sorted(std::vector<kept_key> keys) {
  const auto rank = [](const kept_key& key) {
    return std::tuple{key.hash, key.needed_depth != kept_key::all_messages, key.needed_depth == 0, key.needed_depth};
  };
  std::sort(keys.begin(), keys.end(), [&](const kept_key& a, const kept_key& b) { return rank(a) < rank(b); });
  const auto has_same_hash = [](const kept_key& a, const kept_key& b) { return a.hash == b.hash; };
  keys.erase(std::unique(keys.begin(), keys.end(), has_same_hash), keys.end());
  return keys;
}

const kept_key* find_kept(const kept_keys& keys, key_hash hash) noexcept {
  const auto found = std::ranges::lower_bound(keys, hash, {}, &kept_key::hash);
  return found != keys.end() && found->hash == hash ? &*found : nullptr;
}

slot_set slots_of(const kept_keys& keys) noexcept {
  slot_set slots;
  for (const kept_key& key : keys) slots[slot_of(key.hash)] = true;
  return slots;
}

}  // namespace muster::placement
