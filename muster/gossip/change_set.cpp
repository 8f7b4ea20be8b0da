#include "muster/gossip/change_set.hpp"

#include <utility>

namespace muster::gossip {

bool change_set::position_equal::operator()(const probe& left, std::uint32_t right) const noexcept {
  const change& other = (*changes)[right].change;
  return (*changes)[right].hash == left.hash && other.key == left.change.key && other.origin == left.change.origin &&
         other.entry == left.change.entry;
}

void change_set::record(change change, std::uint64_t hash) {
  // Search for an opposite pending change only if there can be one: this change is a removal (`vanished`), or some
  // removal is pending.
  const bool may_cancel = !pending_.empty() && (change.vanished || removal_count_ > 0);
  if (may_cancel && !is_indexed_) {
    index_.reserve(pending_.size());
    for (std::size_t i = 0; i < pending_.size(); ++i) {
      index_.insert(static_cast<std::uint32_t>(i));
    }
    is_indexed_ = true;
  }
  if (may_cancel) {
    if (const auto found = index_.find(probe{change, hash}); found != index_.end()) {
      pending_change& other = pending_[*found];
      removal_count_ -= other.change.vanished ? 1 : 0;
      index_.erase(found);
      other.cancelled = true;
      return;
    }
  }
  removal_count_ += change.vanished ? 1 : 0;
  pending_.push_back({std::move(change), hash});
  if (is_indexed_) index_.insert(static_cast<std::uint32_t>(pending_.size() - 1));
}

std::vector<change> change_set::take() {
  std::vector<change> out;
  if (pending_.empty()) return out;
  out.reserve(pending_.size());
  for (pending_change& entry : pending_) {
    if (!entry.cancelled) out.push_back(std::move(entry.change));
  }
  // Replace the containers instead of clearing them, because `clear` would not free their memory.
  index_ = decltype(index_){0, position_hash{&pending_}, position_equal{&pending_}};
  pending_ = std::vector<pending_change>{};
  removal_count_ = 0;
  is_indexed_ = false;
  return out;
}

}  // namespace muster::gossip
