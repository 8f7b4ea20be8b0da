#include "muster/receptionist/snapshot_table.hpp"

#include <algorithm>

namespace muster::receptionist {

namespace {
constexpr std::size_t buckets_least = 16;
}

snapshot_table::snapshot_table() : table_{new table{buckets_least}} {}

snapshot_table::~snapshot_table() {
  // No readers are left. Free the tables, then the replaced objects that `grace_` has kept alive for readers.
  for (table* remaining = table_.load(); remaining != nullptr;) {
    const std::unique_ptr<table> last{std::exchange(remaining, remaining->next.load())};
    for (auto& bucket : last->buckets) {
      for (node* link = bucket.load(); link != nullptr && link != &has_moved; link = link->next.load()) {
        release(link->rows.load());
      }
      delete_chain(bucket.load());
    }
  }
  set_unreachable(nullptr);
  while (grace_.retired_count() > 0) grace_.reclaim();
}

void snapshot_table::delete_chain(node* first) noexcept {
  if (first == &has_moved) return;
  while (first != nullptr) delete std::exchange(first, first->next.load(std::memory_order_relaxed));
}

std::atomic<snapshot_table::node*>& snapshot_table::bucket_for(table& in, std::uint64_t hash,
                                                               std::memory_order order) noexcept {
  table* present = &in;
  while (true) {
    std::atomic<node*>& bucket = present->bucket_of(hash);
    if (bucket.load(order) != &has_moved) return bucket;
    present = present->next.load(order);
  }
}

const key_snapshot* snapshot_table::find_in(table& in, const any_key& key, std::memory_order order) noexcept {
  const node* link = nullptr;
  // The bucket may move between the two loads.
  do {
    link = bucket_for(in, key.hash(), order).load(order);
  } while (link == &has_moved);
  while (link != nullptr && !is_of(*link, key, order)) link = link->next.load(order);
  return link == nullptr ? nullptr : link->rows.load(order);
}

snapshot_ptr snapshot_table::find(const any_key& key) const {
  const rcu_domain::read_guard here{grace_};
  snapshot_ptr rows{find_in(*table_.load(std::memory_order_seq_cst), key, std::memory_order_seq_cst)};
  // Load the set of unreachable cluster members after the rows. The writer publishes a set before any rows that are
  // built with it, so the loaded set is at least as new as the rows.
  const unreachable_origins* const now = unreachable_.load(std::memory_order_seq_cst);
  if (!rows || !reachability_differs(*rows, now)) return rows;
  return with_unreachable(rows, unreachable_ptr{now});
}

void snapshot_table::set_unreachable(unreachable_ptr now) {
  const unreachable_origins* const before = unreachable_.exchange(now.detach(), std::memory_order_seq_cst);
  if (before != nullptr) grace_.retire([before] { (void)unreachable_ptr{before, false}; });
}

snapshot_table::outdated_keys snapshot_table::find_outdated(std::size_t from_bucket, std::size_t buckets_max) const {
  outdated_keys out;
  const table& in = *table_.load(std::memory_order_relaxed);
  const unreachable_origins* const now = unreachable_.load(std::memory_order_relaxed);
  const std::size_t end = std::min(in.buckets.size(), from_bucket + buckets_max);
  for (std::size_t i = from_bucket; i < end; ++i) {
    for (const node* link = in.buckets[i].load(std::memory_order_relaxed); link != nullptr;
         link = link->next.load(std::memory_order_relaxed)) {
      const key_snapshot& rows = *link->rows.load(std::memory_order_relaxed);
      if (reachability_differs(rows, now)) out.keys.emplace_back(rows.key());
    }
  }
  out.next = end < in.buckets.size() ? end : 0;
  return out;
}

const key_snapshot* snapshot_table::peek(const any_key& key) const noexcept {
  return find_in(*table_.load(std::memory_order_relaxed), key, std::memory_order_relaxed);
}

void snapshot_table::put(const any_key& key, snapshot_ptr now) {
  // This rate is enough to finish one resize before the next one is needed.
  constexpr std::size_t moved_with_each_put = 16;
  move_buckets(moved_with_each_put);
  table& in = *table_.load(std::memory_order_relaxed);
  std::atomic<node*>& first = bucket_for(in, key.hash(), std::memory_order_relaxed);
  std::atomic<node*>* place = &first;
  node* found = place->load(std::memory_order_relaxed);
  while (found != nullptr && !is_of(*found, key, std::memory_order_relaxed)) {
    place = &found->next;
    found = place->load(std::memory_order_relaxed);
  }
  if (found == nullptr) {
    if (!now) return;
    first.store(new node{key.hash(), now.detach(), first.load(std::memory_order_relaxed)}, std::memory_order_seq_cst);
    if (++keys_ > in.buckets.size()) resize(in.buckets.size() * 2);
    return;
  }
  if (now) {
    const key_snapshot* const before = found->rows.exchange(now.detach(), std::memory_order_seq_cst);
    grace_.retire([before] { release(before); });
    return;
  }
  // The node's `next` stays intact, so a reader that is on it can continue.
  place->store(found->next.load(std::memory_order_relaxed), std::memory_order_seq_cst);
  grace_.retire([found] {
    release(found->rows.load(std::memory_order_relaxed));
    delete found;
  });
  --keys_;
  if (in.buckets.size() > buckets_least && keys_ < in.buckets.size() / 8) resize(in.buckets.size() / 4);
}

void snapshot_table::resize(std::size_t buckets) {
  table& present = *table_.load(std::memory_order_relaxed);
  // Do nothing while an earlier resize is in progress. A later `put` tries again.
  if (present.next.load(std::memory_order_relaxed) != nullptr) return;
  present.next.store(new table{buckets}, std::memory_order_seq_cst);
}

bool snapshot_table::try_finish_resize(std::size_t buckets_max) {
  move_buckets(buckets_max);
  return table_.load(std::memory_order_relaxed)->next.load(std::memory_order_relaxed) == nullptr;
}

void snapshot_table::move_buckets(std::size_t most) {
  table* const from = table_.load(std::memory_order_relaxed);
  table* const to = from->next.load(std::memory_order_relaxed);
  if (to == nullptr) return;
  const std::size_t end = std::min(from->buckets.size(), from->moved + most);
  for (; from->moved < end; ++from->moved) {
    std::atomic<node*>& bucket = from->buckets[from->moved];
    node* const chain = bucket.load(std::memory_order_relaxed);
    // Copy the nodes, because readers may still walk the old chain. Each copy takes over the reference to its snapshot.
    for (const node* link = chain; link != nullptr; link = link->next.load(std::memory_order_relaxed)) {
      std::atomic<node*>& first = to->bucket_of(link->hash);
      first.store(
          new node{link->hash, link->rows.load(std::memory_order_relaxed), first.load(std::memory_order_relaxed)},
          std::memory_order_seq_cst);
    }
    bucket.store(&has_moved, std::memory_order_seq_cst);
    if (chain != nullptr) grace_.retire([chain] { delete_chain(chain); });
  }
  if (end < from->buckets.size()) return;
  table_.store(to, std::memory_order_seq_cst);
  grace_.retire([from] { const std::unique_ptr<table> gone{from}; });
}

}  // namespace muster::receptionist
