#include "muster/gossip/change_set.hpp"

#include <utility>

namespace muster::gossip {

bool change_set::number_equal::operator()(const probe& left, std::uint32_t right) const noexcept {
  const change& other = (*all)[right].change;
  return (*all)[right].hash == left.hash && other.key == left.change.key && other.origin == left.change.origin &&
         other.entry == left.change.entry;
}

void change_set::record(change change, std::uint64_t hash) {
  // An addition and a removal of the same registration cancel each other. So an addition needs a lookup only if the set
  // holds a removal.
  const bool may_cancel = !noted_.empty() && (change.vanished || vanished_ > 0);
  if (may_cancel && !is_indexed_) {
    index_.reserve(noted_.size());
    for (std::size_t i = 0; i < noted_.size(); ++i) {
      index_.insert(static_cast<std::uint32_t>(i));
    }
    is_indexed_ = true;
  }
  if (may_cancel) {
    if (const auto found = index_.find(probe{change, hash}); found != index_.end()) {
      pending_change& other = noted_[*found];
      vanished_ -= other.change.vanished ? 1 : 0;
      index_.erase(found);
      other.cancelled = true;
      return;
    }
  }
  vanished_ += change.vanished ? 1 : 0;
  noted_.push_back({std::move(change), hash});
  if (is_indexed_) index_.insert(static_cast<std::uint32_t>(noted_.size() - 1));
}

std::vector<change> change_set::take() {
  std::vector<change> out;
  if (noted_.empty()) return out;
  out.reserve(noted_.size());
  for (pending_change& entry : noted_) {
    if (!entry.cancelled) out.push_back(std::move(entry.change));
  }
  // Replace the containers instead of clearing them, so that a large set of changes does not keep its memory.
  index_ = decltype(index_){0, number_hash{&noted_}, number_equal{&noted_}};
  noted_ = std::vector<pending_change>{};
  vanished_ = 0;
  is_indexed_ = false;
  return out;
}

}  // namespace muster::gossip
