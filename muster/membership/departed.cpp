#include "muster/membership/departed.hpp"

namespace muster::membership {

void departed::add(member_ptr member, claim_state state, instant forget_at) {
  if (find(member->name, member->incarnation) != nullptr) return;
  if (records_.size() >= count_max_) {
    forget_earliest();
  }
  const std::uint64_t key = member->key;
  const auto it = records_.emplace(
      key, record{.member = std::move(member), .state = state, .forget_at = forget_at, .notified_at = {}});
  by_expiry_.emplace(std::pair{forget_at, ++insertion_count_}, &it->second);
}

departed::record* departed::find(std::string_view name, incarnation number) {
  if (records_.empty()) {
    return nullptr;  // the common case; avoids hashing a name for each item of incoming gossip
  }
  const auto [first, last] = records_.equal_range(identity_key(name, number));
  for (auto it = first; it != last; ++it) {
    if (it->second.member->incarnation == number && it->second.member->name == name) return &it->second;
  }
  return nullptr;
}

const departed::record* departed::find(std::string_view name, incarnation number) const {
  return const_cast<departed*>(this)->find(name, number);
}

void departed::expire(instant now) {
  while (!by_expiry_.empty() && by_expiry_.begin()->first.first <= now) {
    forget_earliest();
  }
}

instant departed::next_expiry() const { return by_expiry_.empty() ? instant_never : by_expiry_.begin()->first.first; }

void departed::forget_earliest() {
  const record* const first = by_expiry_.begin()->second;
  auto it = records_.equal_range(first->member->key).first;
  while (&it->second != first) ++it;
  records_.erase(it);
  by_expiry_.erase(by_expiry_.begin());
}

}  // namespace muster::membership
