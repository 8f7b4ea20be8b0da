#include "muster/membership/update_queue.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/capacity.hpp"
#include "muster/membership/message_codec.hpp"

namespace muster::membership {

std::uint64_t update_queue::key_of(const member* member) noexcept {
  return mixed(reinterpret_cast<std::uintptr_t>(member));
}

void update_queue::put(item update) {
  const member* const member = update.member.get();
  slot index = by_member_.find(key_of(member), [&](slot other) { return items_[other].member.get() == member; });
  if (index != slot_index::none) {
    dequeue(index);
  } else {
    if (free_slots_.empty()) {
      index = static_cast<slot>(items_.size());
      reserve_one_more(items_);
      items_.emplace_back();
    } else {
      index = free_slots_.back();
      free_slots_.pop_back();
    }
    items_[index].member = update.member;
    by_member_.insert(index, [&](slot other) { return key_of(items_[other].member.get()); });
  }
  items_[index] = {std::move(update), /*times_sent=*/0, /*age=*/--next_age_};
  insert(/*times_sent=*/0, std::span{&index, 1});
}

void update_queue::clear() {
  clear_and_free(items_);
  clear_and_free(free_slots_);
  by_member_.clear();
  clear_and_free(by_transmissions_);
  clear_and_free(taken_);
}

void update_queue::insert(std::size_t times_sent, std::span<const slot> group) {
  if (times_sent >= by_transmissions_.size()) by_transmissions_.resize(times_sent + 1);
  std::deque<slot>& queue = by_transmissions_[times_sent];
  const auto age_of = [&](slot index) { return items_[index].age; };
  while (!group.empty()) {
    // Find where the group's next items belong in `queue`. Usually they are all newer or all older than the queued
    // items, so the loop runs only once.
    const auto position = std::ranges::lower_bound(queue, age_of(group.front()), {}, age_of);
    std::size_t count = group.size();
    if (position != queue.end()) {
      const std::uint64_t next_age = age_of(*position);
      count = static_cast<std::size_t>(std::ranges::lower_bound(group, next_age, {}, age_of) - group.begin());
    }
    queue.insert(position, group.begin(), group.begin() + static_cast<std::ptrdiff_t>(count));
    group = group.subspan(count);
  }
}

void update_queue::dequeue(slot index) {
  std::deque<slot>& queue = by_transmissions_[items_[index].times_sent];
  const auto age_of = [&](slot slot) { return items_[slot].age; };
  queue.erase(std::ranges::lower_bound(queue, items_[index].age, {}, age_of));
}

void update_queue::take(std::vector<claim>& out, std::size_t space_bytes) {
  // Skip a few items that do not fit into the message, because a later and smaller one may fit.
  int skips_left = 8;
  for (std::deque<slot>& queue : by_transmissions_) {
    // A long queue does not fit in the CPU cache, so prefetch the next items.
    constexpr std::size_t items_ahead = 8;
    constexpr std::size_t members_ahead = 4;
    for (std::size_t i = 0; i < queue.size() && skips_left > 0;) {
      if (i + items_ahead < queue.size()) {
        __builtin_prefetch(&items_[queue[i + items_ahead]]);
        __builtin_prefetch(items_[queue[i + members_ahead]].member.get());
      }
      const slot index = queue[i];
      const claim claim = to_claim(items_[index]);
      const std::size_t claim_bytes = encoded_bytes(claim);
      if (claim_bytes > space_bytes) {
        --skips_left;
        ++i;
        continue;
      }
      space_bytes -= claim_bytes;
      out.push_back(claim);
      taken_.push_back(index);
      if (i == 0) {
        queue.pop_front();
      } else {
        queue.erase(queue.begin() + static_cast<std::ptrdiff_t>(i));
      }
    }
  }
}

void update_queue::mark_sent(std::size_t times_max) {
  for (std::size_t i = 0; i < taken_.size();) {
    const std::uint32_t times_sent = items_[taken_[i]].times_sent + 1;
    const std::size_t first = i;
    // Advance `i` past the items that have been sent as often as `taken_[first]`.
    for (; i < taken_.size() && items_[taken_[i]].times_sent + 1 == times_sent; ++i) {
    }
    const std::span group{taken_.data() + first, i - first};
    for (const slot index : group) {
      items_[index].times_sent = times_sent;
    }
    if (times_sent < times_max) {
      insert(times_sent, group);
    } else {
      std::ranges::for_each(group, [&](slot index) { drop(index); });
    }
  }
  taken_.clear();
  if (empty()) clear();
}

void update_queue::drop(slot index) {
  by_member_.erase(index, [&](slot other) { return key_of(items_[other].member.get()); });
  items_[index].member.reset();
  free_slots_.push_back(index);
}

claim to_claim(const update_queue::item& update) noexcept {
  claim out{.state = update.state, .name = update.member->name, .incarnation = update.member->incarnation};
  if (is_final(update.state)) {
    out.ttl_s = update.ttl_s;
    return out;
  }
  out.counter = update.counter;
  if (update.state == claim_state::suspect) out.accuser = update.accuser;
  if (update.state == claim_state::alive) {
    out.address = update.member->address;
    out.meta = update.member->meta;
  }
  return out;
}

}  // namespace muster::membership
