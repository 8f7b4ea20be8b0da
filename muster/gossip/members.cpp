#include "muster/gossip/members.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/base/capacity.hpp"

namespace muster::gossip {

members::position members::position_of(const node_id& node) const {
  const auto found = by_node_.find(node);
  return found == by_node_.end() ? none : *found;
}

bool members::contains(const origin_id& origin) const {
  const position index = position_of(origin.node);
  return index != none && members_[index].incarnation == origin.incarnation;
}

std::optional<incarnation> members::incarnation_of(const node_id& node) const {
  const position index = position_of(node);
  return index == none ? std::nullopt : std::optional{members_[index].incarnation};
}

bool members::is_up(const origin_id& origin) const {
  const position index = position_of(origin.node);
  return index < up_count_ && members_[index].incarnation == origin.incarnation;
}

std::vector<origin_id> members::pick(std::size_t count, prng& random, const origin_id& excluded,
                                     const origin_id& also_excluded) const {
  const auto is_allowed = [&](const origin_id& origin) { return origin != excluded && origin != also_excluded; };
  const std::span<const origin_id> up = this->up();
  std::vector<origin_id> out;
  if (up.size() <= 2 * count + 2) {
    // Few candidates: shuffle them.
    std::ranges::copy_if(up, std::back_inserter(out), is_allowed);
    for (std::size_t i = 0; i + 1 < out.size() && i < count; ++i) {
      std::swap(out[i], out[i + random.below(out.size() - i)]);
    }
    out.resize(std::min(count, out.size()));
    return out;
  }
  // Many candidates: draw at random, and draw again if the member is excluded or already picked.
  while (out.size() < count) {
    const origin_id& peer = up[random.below(up.size())];
    if (is_allowed(peer) && !std::ranges::contains(out, peer)) out.push_back(peer);
  }
  return out;
}

void members::swap_positions(position left, position right) {
  if (left == right) return;
  // Remove both positions from the index `by_node_` before the swap, and reinsert them afterwards. The index hashes a
  // position by the name of the member there, so the swap changes both hashes.
  by_node_.erase(left);
  by_node_.erase(right);
  std::swap(members_[left], members_[right]);
  by_node_.insert(left);
  by_node_.insert(right);
}

members::position members::remove_from_up(position index) {
  if (index >= up_count_) return index;
  --up_count_;
  const auto last = static_cast<position>(up_count_);
  swap_positions(index, last);
  return last;
}

void members::mark_up(const origin_id& origin) {
  position index = position_of(origin.node);
  if (index == none) {
    index = static_cast<position>(members_.size());
    reserve_one_more(members_);
    members_.push_back(origin);
    by_node_.insert(index);
  }
  members_[index].incarnation = origin.incarnation;
  if (index >= up_count_) {
    swap_positions(index, static_cast<position>(up_count_));
    ++up_count_;
  }
}

void members::mark_unreachable(const origin_id& origin) {
  if (const position index = position_of(origin.node);
      index != none && members_[index].incarnation == origin.incarnation) {
    remove_from_up(index);
  }
}

void members::remove(const node_id& node) {
  const position index = position_of(node);
  if (index == none) return;
  const auto last = static_cast<position>(members_.size() - 1);
  swap_positions(remove_from_up(index), last);
  by_node_.erase(last);
  members_.pop_back();
}

void members::forget(const origin_id& origin, instant now, instant until, std::size_t nodes_max) {
  refusal_entry& refusal = forgotten_[origin.node];
  refusal.incarnation = std::max(refusal.incarnation, origin.incarnation);
  refusal.until = std::max(refusal.until, until);
  by_age_.push_back({origin, now, until});
  while (forgotten_.size() > nodes_max || by_age_.size() > 2 * nodes_max) {
    drop_oldest_forgotten();
  }
}

bool members::is_forgotten(const origin_id& origin) const {
  const auto found = forgotten_.find(origin.node);
  return found != forgotten_.end() && origin.incarnation <= found->second.incarnation;
}

origin_id members::highest_forgotten(const node_id& node) const {
  const auto found = forgotten_.find(node);
  return {node, found == forgotten_.end() ? incarnation{0} : found->second.incarnation};
}

void members::clear_forgotten() {
  forgotten_.clear();
  by_age_.clear();
}

void members::drop_oldest_forgotten() {
  const auto found = forgotten_.find(by_age_.front().origin.node);
  // Stop refusing the node, unless a later call of `forget` has extended its deadline.
  if (found != forgotten_.end() && found->second.until <= by_age_.front().until) {
    forgotten_.erase(found);
  }
  by_age_.pop_front();
}

void members::expire(instant now) {
  while (!by_age_.empty() && by_age_.front().until <= now) {
    drop_oldest_forgotten();
  }
}

void members::for_each_forgotten(instant since, const std::function<void(const origin_id&)>& visit) const {
  for (auto item = by_age_.rbegin(); item != by_age_.rend() && item->forgotten_at >= since; ++item) {
    const auto found = forgotten_.find(item->origin.node);
    if (found != forgotten_.end() && found->second.incarnation == item->origin.incarnation) visit(item->origin);
  }
}

}  // namespace muster::gossip
