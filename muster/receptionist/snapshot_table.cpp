#include "muster/receptionist/snapshot_table.hpp"

#include <algorithm>

namespace muster::receptionist {

namespace {
constexpr std::size_t buckets_min = 16;
}

snapshot_table::snapshot_table() : table_{new table{buckets_min}} {}

snapshot_table::~snapshot_table() {
  // No readers are left. Free the tables, then the replaced objects that `rcu_` has kept alive for readers.
  for (table* remaining = table_.load(); remaining != nullptr;) {
    const std::unique_ptr<table> current{std::exchange(remaining, remaining->next.load())};
    for (auto& bucket : current->buckets) {
      for (node* link = bucket.load(); link != nullptr && link != &moved_marker; link = link->next.load()) {
        release(link->snapshot.load());
      }
      delete_chain(bucket.load());
    }
  }
  set_unreachable(nullptr);
  while (rcu_.retired_count() > 0) rcu_.reclaim();
}

void snapshot_table::delete_chain(node* first) noexcept {
  if (first == &moved_marker) return;
  while (first != nullptr) delete std::exchange(first, first->next.load(std::memory_order_relaxed));
}

std::atomic<snapshot_table::node*>& snapshot_table::bucket_for(table& first_table, std::uint64_t hash,
                                                               std::memory_order order) noexcept {
  table* current = &first_table;
  while (true) {
    std::atomic<node*>& bucket = current->bucket_of(hash);
    if (bucket.load(order) != &moved_marker) return bucket;
    current = current->next.load(order);
  }
}

const key_snapshot* snapshot_table::find_in(table& first_table, const any_key& key, std::memory_order order) noexcept {
  const node* link = nullptr;
  // Retry if the writer moves the bucket to the new table after `bucket_for` has returned it.
  do {
    link = bucket_for(first_table, key.hash(), order).load(order);
  } while (link == &moved_marker);
  while (link != nullptr && !has_key(*link, key, order)) link = link->next.load(order);
  return link == nullptr ? nullptr : link->snapshot.load(order);
}

snapshot_ptr snapshot_table::find(const any_key& key) const {
  const rcu_domain::read_guard guard{rcu_};
  snapshot_ptr snapshot{find_in(*table_.load(std::memory_order_seq_cst), key, std::memory_order_seq_cst)};
  // Load the set of unreachable cluster members after the snapshot. The writer publishes a set before it publishes
  // any snapshot built with that set, so the loaded set is at least as new as the snapshot.
  const unreachable_origins* const unreachable = unreachable_.load(std::memory_order_seq_cst);
  if (!snapshot || !reachability_differs(*snapshot, unreachable)) return snapshot;
  return with_unreachable(snapshot, unreachable_ptr{unreachable});
}

void snapshot_table::set_unreachable(unreachable_ptr unreachable) {
  const unreachable_origins* const before = unreachable_.exchange(unreachable.detach(), std::memory_order_seq_cst);
  if (before != nullptr) rcu_.retire([before] { (void)unreachable_ptr{before, /*add_ref=*/false}; });
}

snapshot_table::stale_keys snapshot_table::find_stale(std::size_t from_bucket, std::size_t buckets_max) const {
  stale_keys out;
  const table& current = *table_.load(std::memory_order_relaxed);
  const unreachable_origins* const unreachable = unreachable_.load(std::memory_order_relaxed);
  const std::size_t end = std::min(current.buckets.size(), from_bucket + buckets_max);
  for (std::size_t i = from_bucket; i < end; ++i) {
    for (const node* link = current.buckets[i].load(std::memory_order_relaxed); link != nullptr;
         link = link->next.load(std::memory_order_relaxed)) {
      const key_snapshot& snapshot = *link->snapshot.load(std::memory_order_relaxed);
      if (reachability_differs(snapshot, unreachable)) out.keys.emplace_back(snapshot.key());
    }
  }
  out.next = end < current.buckets.size() ? end : 0;
  return out;
}

const key_snapshot* snapshot_table::peek(const any_key& key) const noexcept {
  return find_in(*table_.load(std::memory_order_relaxed), key, std::memory_order_relaxed);
}

void snapshot_table::put(const any_key& key, snapshot_ptr snapshot) {
  // Each `put` advances a resize by this many buckets, which is enough to finish one resize before the next is needed.
  constexpr std::size_t buckets_per_put = 16;
  move_buckets(buckets_per_put);
  table& current = *table_.load(std::memory_order_relaxed);
  std::atomic<node*>& first = bucket_for(current, key.hash(), std::memory_order_relaxed);
  std::atomic<node*>* link = &first;
  node* found = link->load(std::memory_order_relaxed);
  while (found != nullptr && !has_key(*found, key, std::memory_order_relaxed)) {
    link = &found->next;
    found = link->load(std::memory_order_relaxed);
  }
  if (found == nullptr) {
    if (!snapshot) return;
    first.store(new node{key.hash(), snapshot.detach(), first.load(std::memory_order_relaxed)},
                std::memory_order_seq_cst);
    if (++key_count_ > current.buckets.size()) resize(current.buckets.size() * 2);
    return;
  }
  if (snapshot) {
    const key_snapshot* const before = found->snapshot.exchange(snapshot.detach(), std::memory_order_seq_cst);
    rcu_.retire([before] { release(before); });
    return;
  }
  // Unlink `found`. Its `next` stays intact, so a reader that has reached `found` can continue.
  link->store(found->next.load(std::memory_order_relaxed), std::memory_order_seq_cst);
  rcu_.retire([found] {
    release(found->snapshot.load(std::memory_order_relaxed));
    delete found;
  });
  --key_count_;
  if (current.buckets.size() > buckets_min && key_count_ < current.buckets.size() / 8) {
    resize(current.buckets.size() / 4);
  }
}

void snapshot_table::resize(std::size_t buckets) {
  table& current = *table_.load(std::memory_order_relaxed);
  // Do nothing while an earlier resize is in progress. A later `put` tries again.
  if (current.next.load(std::memory_order_relaxed) != nullptr) return;
  current.next.store(new table{buckets}, std::memory_order_seq_cst);
}

bool snapshot_table::try_finish_resize(std::size_t buckets_max) {
  move_buckets(buckets_max);
  return table_.load(std::memory_order_relaxed)->next.load(std::memory_order_relaxed) == nullptr;
}

void snapshot_table::move_buckets(std::size_t buckets_max) {
  table* const from = table_.load(std::memory_order_relaxed);
  table* const to = from->next.load(std::memory_order_relaxed);
  if (to == nullptr) return;
  const std::size_t end = std::min(from->buckets.size(), from->moved + buckets_max);
  for (; from->moved < end; ++from->moved) {
    std::atomic<node*>& bucket = from->buckets[from->moved];
    node* const chain = bucket.load(std::memory_order_relaxed);
    // Copy the nodes, because readers may still walk the old chain. Each copy takes over the reference to its snapshot.
    for (const node* link = chain; link != nullptr; link = link->next.load(std::memory_order_relaxed)) {
      std::atomic<node*>& first = to->bucket_of(link->hash);
      first.store(
          new node{link->hash, link->snapshot.load(std::memory_order_relaxed), first.load(std::memory_order_relaxed)},
          std::memory_order_seq_cst);
    }
    bucket.store(&moved_marker, std::memory_order_seq_cst);
    if (chain != nullptr) rcu_.retire([chain] { delete_chain(chain); });
  }
  if (end < from->buckets.size()) return;
  table_.store(to, std::memory_order_seq_cst);
  rcu_.retire([from] { const std::unique_ptr<table> old_table{from}; });
}

}  // namespace muster::receptionist
