#include "muster/membership/member_pool.hpp"

#include <algorithm>

namespace muster::membership {

member_ptr member_pool::share(std::string_view name, incarnation number, std::string_view address, byte_view meta) {
  const std::uint64_t key = identity_key(name, number);
  const auto [first, last] = members_.equal_range(key);
  for (auto it = first; it != last; ++it) {
    if (auto existing = it->second.lock(); existing && existing->incarnation == number && existing->name == name &&
                                           existing->address == address && std::ranges::equal(existing->meta, meta)) {
      return existing;
    }
  }
  if (members_.size() >= purge_threshold_) purge_expired();
  auto new_member = make_member(name, number, address, meta);
  members_.emplace(key, new_member);
  return new_member;
}

void member_pool::purge_expired() {
  std::erase_if(members_, [](const auto& entry) { return entry.second.expired(); });
  purge_threshold_ = std::max<std::size_t>(1024, 2 * members_.size());
}

}  // namespace muster::membership
