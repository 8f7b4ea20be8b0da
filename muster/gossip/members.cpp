#include "muster/gossip/members.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/base/capacity.hpp"

namespace muster::gossip {

members::place members::place_of(const node_id& node) const {
  const auto found = by_node_.find(node);
  return found == by_node_.end() ? none : *found;
}

bool members::contains(const origin_id& origin) const {
  const place at = place_of(origin.node);
  return at != none && all_[at].incarnation == origin.incarnation;
}

std::optional<incarnation> members::incarnation_of(const node_id& node) const {
  const place at = place_of(node);
  return at == none ? std::nullopt : std::optional{all_[at].incarnation};
}

bool members::is_up(const origin_id& origin) const {
  const place at = place_of(origin.node);
  return at < up_count_ && all_[at].incarnation == origin.incarnation;
}

std::vector<origin_id> members::pick(std::size_t count, prng& random, const origin_id& not_this,
                                     const origin_id& nor_this) const {
  const auto is_allowed = [&](const origin_id& origin) { return origin != not_this && origin != nor_this; };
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
  // Many candidates: most random draws succeed.
  while (out.size() < count) {
    const origin_id& peer = up[random.below(up.size())];
    if (is_allowed(peer) && std::ranges::find(out, peer) == out.end()) out.push_back(peer);
  }
  return out;
}

void members::swap_places(place left, place right) {
  if (left == right) return;
  // `by_node_` holds positions in `all_`, and hashes each by the member stored there. So a swap must reinsert both
  // positions.
  by_node_.erase(left);
  by_node_.erase(right);
  std::swap(all_[left], all_[right]);
  by_node_.insert(left);
  by_node_.insert(right);
}

members::place members::take_from_up(place index) {
  if (index >= up_count_) return index;
  --up_count_;
  const auto last = static_cast<place>(up_count_);
  swap_places(index, last);
  return last;
}

void members::set_up(const origin_id& origin) {
  place at = place_of(origin.node);
  if (at == none) {
    at = static_cast<place>(all_.size());
    reserve_one_more(all_);
    all_.push_back(origin);
    by_node_.insert(at);
  }
  all_[at].incarnation = origin.incarnation;
  if (at >= up_count_) {
    swap_places(at, static_cast<place>(up_count_));
    ++up_count_;
  }
}

void members::set_unreachable(const origin_id& origin) {
  if (const place at = place_of(origin.node); at != none && all_[at].incarnation == origin.incarnation) {
    take_from_up(at);
  }
}

void members::remove(const node_id& node) {
  const place at = place_of(node);
  if (at == none) return;
  const auto last = static_cast<place>(all_.size() - 1);
  swap_places(take_from_up(at), last);
  by_node_.erase(last);
  all_.pop_back();
}

void members::forget(const origin_id& origin, instant now, instant until, std::size_t most) {
  refused& refusal = forgotten_[origin.node];
  refusal.incarnation = std::max(refusal.incarnation, origin.incarnation);
  refusal.until = std::max(refusal.until, until);
  by_age_.push_back({origin, now, until});
  while (forgotten_.size() > most || by_age_.size() > 2 * most) {
    drop_oldest_forgotten();
  }
}

bool members::is_forgotten(const origin_id& origin) const {
  const auto found = forgotten_.find(origin.node);
  return found != forgotten_.end() && origin.incarnation <= found->second.incarnation;
}

origin_id members::forgotten_of(const node_id& node) const {
  const auto found = forgotten_.find(node);
  return {node, found == forgotten_.end() ? incarnation{0} : found->second.incarnation};
}

void members::clear_forgotten() {
  forgotten_.clear();
  by_age_.clear();
}

void members::drop_oldest_forgotten() {
  const auto found = forgotten_.find(by_age_.front().origin.node);
  // A node that was forgotten again has a newer entry in the queue.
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
  for (auto item = by_age_.rbegin(); item != by_age_.rend() && item->at >= since; ++item) {
    const auto found = forgotten_.find(item->origin.node);
    if (found != forgotten_.end() && found->second.incarnation == item->origin.incarnation) visit(item->origin);
  }
}

}  // namespace muster::gossip
