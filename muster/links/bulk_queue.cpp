#include "muster/links/bulk_queue.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"

namespace muster::links {
namespace {

template <typename Counts>
void count_once(typename Counts::iterator entry, std::vector<typename Counts::iterator>& counted) {
  if (!counted.empty() && counted.back() == entry) return;
  ++entry->second;
  counted.push_back(entry);
}

template <typename Counts>
void uncount(Counts& counts, const std::vector<typename Counts::iterator>& counted) {
  for (const auto entry : counted) {
    if (--entry->second == 0) counts.erase(entry);
  }
}

}  // namespace

bool bulk_queue::holds_back(const message& item, const ordering& order) const {
  if (item.content.size() > full_batch_bytes) return true;
  if (empty()) return false;
  using enum ordering::role;
  return order.kind == barrier || paths_.contains(item.to.path) ||
         senders_.contains({order.kind == plain ? answer : plain, order.sender});
}

std::size_t bulk_queue::add(const message& item, const ordering& order) {
  // A large message gets a batch of its own, because a receiver rejects all messages of an oversized batch.
  const bool is_large = item.content.size() > full_batch_bytes;
  if (is_large) seal();
  if (open_.count() == 0) batches_.emplace_back();
  auto path = paths_.find(item.to.path);
  if (path == paths_.end()) path = paths_.emplace(item.to.path, 0).first;
  count_once<path_counts>(path, batches_.back().paths);
  count_once<sender_counts>(senders_.try_emplace(order).first, batches_.back().senders);
  if (is_large && item.may_keep_buffer()) {
    open_.add_without_content(item);
    batches_.back().sealed = {open_.take(), /*count=*/1, item.content, item.buffer};
    return batches_.back().sealed.size_bytes();
  }
  const std::size_t bytes_before = open_.size_bytes();
  open_.add(item);
  const std::size_t added_bytes = open_.size_bytes() - bytes_before;
  if (open_.is_full()) seal();
  return added_bytes;
}

void bulk_queue::seal() {
  if (const std::size_t count = open_.count(); count != 0) batches_.back().sealed = {open_.take(), count};
}

bulk_queue::piece bulk_queue::take_piece(std::size_t bytes_max) {
  MUSTER_INVARIANT(!empty(), "a piece comes from a queued batch");
  if (batches_.size() == 1) seal();
  queued_batch& first = batches_.front();
  MUSTER_INVARIANT(taken_bytes_ < first.sealed.size_bytes(), "the first batch is sealed and has bytes left");
  const byte_view head = first.sealed.content;
  const byte_view rest =
      taken_bytes_ < head.size() ? head.subspan(taken_bytes_) : first.sealed.tail.subspan(taken_bytes_ - head.size());
  piece out{rest.first(std::min(rest.size(), bytes_max))};
  taken_bytes_ += out.content.size();
  if (taken_bytes_ < first.sealed.size_bytes()) return out;
  out.whole = std::move(first.sealed);
  uncount(paths_, first.paths);
  uncount(senders_, first.senders);
  batches_.pop_front();
  taken_bytes_ = 0;
  return out;
}

std::vector<bulk_queue::batch> bulk_queue::take_all() {
  seal();
  std::vector<batch> out;
  out.reserve(batches_.size());
  for (queued_batch& queued : batches_) out.push_back(std::move(queued.sealed));
  *this = {};
  return out;
}

}  // namespace muster::links
