#include "muster/membership/member_table.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "muster/base/capacity.hpp"
#include "muster/base/invariant.hpp"

namespace muster::membership {

// The tables of a large simulation hold a hundred million entries together, so an entry must stay small.
static_assert(sizeof(member_table::entry) <= 24);

member_table::slot member_table::add(member_ptr member, claim_state state, std::uint32_t counter, prng& random) {
  MUSTER_INVARIANT(find_name(member->name) == none && find_address(member->address) == none,
                   "names and addresses of members are unique");
  slot index = static_cast<slot>(entries_.size());
  if (free_.empty()) {
    reserve_one_more(entries_);
    entries_.emplace_back();
  } else {
    index = free_.back();
    free_.pop_back();
  }
  entry& entry = entries_[index];
  entry = {.member = std::move(member), .counter = counter, .state = state};
  by_name_.insert(index, [&](slot other) { return text_key(entries_[other].member->name); });
  by_address_.insert(index, [&](slot other) { return text_key(entries_[other].member->address); });
  ++size_;
  update_totals(entry, /*is_added=*/true);
  if (index != self) {
    // Members are pinged in rounds, in the order of `order_`. Insert the new member at a random position among those
    // that this round has not pinged yet (SWIM, section 4.3).
    reserve_one_more(order_);
    order_.push_back(index);
    const std::size_t position = order_position_ + random.below(order_.size() - order_position_);
    std::swap(order_[position], order_.back());
  }
  return index;
}

void member_table::remove(slot index) {
  entry& entry = entries_[index];
  update_totals(entry, /*is_added=*/false);
  --size_;
  by_name_.erase(index, [&](slot other) { return text_key(entries_[other].member->name); });
  by_address_.erase(index, [&](slot other) { return text_key(entries_[other].member->address); });
  entry = {};
  free_.push_back(index);
}

void member_table::set(slot index, claim_state state, std::uint32_t counter) {
  entry& entry = entries_[index];
  update_totals(entry, /*is_added=*/false);
  entry.state = state;
  entry.counter = counter;
  update_totals(entry, /*is_added=*/true);
}

member_table::slot member_table::find_name(std::string_view name) const {
  return by_name_.find(text_key(name), [&](slot other) { return entries_[other].member->name == name; });
}

member_table::slot member_table::find_address(std::string_view address) const {
  return by_address_.find(text_key(address), [&](slot other) { return entries_[other].member->address == address; });
}

member_table::slot member_table::find(std::string_view name, incarnation number) const {
  const slot index = find_name(name);
  return index != none && entries_[index].member->incarnation == number ? index : none;
}

void member_table::prefetch(std::span<const claim> claims) const {
  constexpr std::size_t batch_size = 64;
  std::array<std::uint64_t, batch_size> keys;
  std::array<slot, batch_size> slots;
  for (; !claims.empty(); claims = claims.subspan(std::min(batch_size, claims.size()))) {
    const std::size_t count = std::min(batch_size, claims.size());
    for (std::size_t i = 0; i < count; ++i) {
      keys[i] = text_key(claims[i].name);
      by_name_.prefetch(keys[i]);
    }
    for (std::size_t i = 0; i < count; ++i) {
      slots[i] = by_name_.first_candidate(keys[i]);
      if (slots[i] != none) __builtin_prefetch(&entries_[slots[i]]);
    }
    for (std::size_t i = 0; i < count; ++i) {
      if (slots[i] != none) __builtin_prefetch(entries_[slots[i]].member.get());
    }
  }
}

member_table::slot member_table::next_to_probe(prng& random) {
  if (size_ <= 1) return none;
  for (int round = 0; round < 2; ++round) {
    while (order_position_ < order_.size()) {
      const slot index = order_[order_position_++];
      if (entries_[index].member) return index;
    }
    order_.clear();
    order_.reserve(size_);
    order_position_ = 0;
    for_each([&](slot index) {
      if (index != self) order_.push_back(index);
    });
    for (std::size_t i = order_.size(); i > 1; --i) {
      std::swap(order_[i - 1], order_[random.below(i)]);
    }
  }
  MUSTER_INVARIANT(false, "a table of more than one member has one to probe");
  return none;
}

std::uint64_t member_table::digest_of(const entry& entry) noexcept {
  const std::uint64_t state =
      (std::uint64_t{entry.counter} << 1U) | (entry.state == claim_state::unreachable ? 1U : 0U);
  return mixed(entry.member->key ^ mixed(state + 1));
}

void member_table::update_totals(const entry& entry, bool is_added) {
  digest_[entry.member->key % buckets_max] ^= digest_of(entry);
  const auto adjust = [is_added](std::size_t& total) { is_added ? ++total : --total; };
  if (entry.state == claim_state::unreachable) adjust(unreachable_);
  if (entry.state == claim_state::suspect) adjust(suspected_);
}

std::uint64_t member_table::root() const noexcept {
  std::uint64_t out = mixed(size_);
  for (const std::uint64_t bucket : digest_) {
    out ^= bucket;
  }
  return out;
}

std::vector<std::uint64_t> member_table::buckets(std::size_t count) const {
  std::vector<std::uint64_t> out(count);
  for (std::size_t i = 0; i < buckets_max; ++i) {
    out[i % count] ^= digest_[i];
  }
  return out;
}

std::size_t member_table::bucket_count() const noexcept {
  constexpr std::size_t members_per_bucket = 8;
  return std::clamp<std::size_t>(std::bit_ceil(size_ / members_per_bucket + 1), 1, buckets_max);
}

}  // namespace muster::membership
