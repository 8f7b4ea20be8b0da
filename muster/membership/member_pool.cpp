#include "muster/membership/member_pool.hpp"

#include <algorithm>

namespace muster::membership {

member_ptr member_pool::share(std::string_view name, incarnation number, std::string_view address, byte_view meta) {
  const std::uint64_t key = identity_key(name, number);
  const auto [first, last] = known_.equal_range(key);
  for (auto at = first; at != last; ++at) {
    if (auto held = at->second.lock(); held && held->incarnation == number && held->name == name &&
                                       held->address == address && std::ranges::equal(held->meta, meta)) {
      return held;
    }
  }
  if (known_.size() >= forget_at_) {
    forget_unused();
  }
  auto made = make_member(name, number, address, meta);
  known_.emplace(key, made);
  return made;
}

void member_pool::forget_unused() {
  std::erase_if(known_, [](const auto& entry) { return entry.second.expired(); });
  forget_at_ = std::max<std::size_t>(1024, 2 * known_.size());
}

}  // namespace muster::membership
