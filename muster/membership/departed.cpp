#include "muster/membership/departed.hpp"

namespace muster::membership {

void departed::add(member_ptr member, claim_state state, instant forget_at) {
  if (find(member->name, member->incarnation) != nullptr) return;
  if (records_.size() >= count_max_) {
    forget_first();
  }
  const std::uint64_t key = member->key;
  const auto at = records_.emplace(
      key, record{.member = std::move(member), .state = state, .forget_at = forget_at, .notified_at = {}});
  by_time_.emplace(std::pair{forget_at, ++arrivals_}, &at->second);
}

departed::record* departed::find(std::string_view name, incarnation number) {
  if (records_.empty()) {
    return nullptr;  // a shortcut for the common case, because `find` runs for every incoming `claim`
  }
  const auto [first, last] = records_.equal_range(identity_key(name, number));
  for (auto at = first; at != last; ++at) {
    if (at->second.member->incarnation == number && at->second.member->name == name) return &at->second;
  }
  return nullptr;
}

const departed::record* departed::find(std::string_view name, incarnation number) const {
  return const_cast<departed*>(this)->find(name, number);
}

void departed::expire(instant now) {
  while (!by_time_.empty() && by_time_.begin()->first.first <= now) {
    forget_first();
  }
}

instant departed::next_expiry() const { return by_time_.empty() ? instant_never : by_time_.begin()->first.first; }

void departed::forget_first() {
  const record* const first = by_time_.begin()->second;
  auto at = records_.equal_range(first->member->key).first;
  while (&at->second != first) ++at;
  records_.erase(at);
  by_time_.erase(by_time_.begin());
}

}  // namespace muster::membership
