#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/rcu_domain.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// A hash table from each key to its current `key_snapshot`. It has one writer, and any thread can read it without
/// blocking.
///
/// During a resize, each `put` moves only a few buckets to the new table, so no `put` takes long. A moved bucket
/// holds a marker that sends readers to the new table.
///
/// A snapshot records which cluster members were unreachable when it was built. The table holds the current set of
/// unreachable members, so one `set_unreachable` affects all keys: `find` returns an updated copy of an older snapshot.
class snapshot_table {
 public:
  snapshot_table();
  snapshot_table(const snapshot_table&) = delete;
  snapshot_table& operator=(const snapshot_table&) = delete;
  ~snapshot_table();

  /// Returns the key's snapshot, or null if it has no registrations. Any thread may call it. It allocates only if the
  /// snapshot was built with an older set of unreachable members.
  [[nodiscard]] snapshot_ptr find(const any_key& key) const;

  // --- Only the writer may call the rest. ---

  /// Returns the key's snapshot as it is stored. Unlike `find`, it does not apply the latest set of unreachable
  /// members, and takes no reference.
  [[nodiscard]] const key_snapshot* peek(const any_key& key) const noexcept;
  /// Replaces the key's snapshot. Null removes the key.
  void put(const any_key& key, snapshot_ptr snapshot);
  /// Replaces the set of unreachable members.
  void set_unreachable(unreachable_ptr unreachable);
  /// The keys in a range of buckets whose snapshots have stale reachability. The writer rebuilds these snapshots, so
  /// that `find` need not copy them. `next` is the bucket at which to continue, or 0 at the end.
  struct stale_keys {
    std::vector<any_key> keys;
    std::size_t next{0};
  };
  [[nodiscard]] stale_keys find_stale(std::size_t from_bucket, std::size_t buckets_max) const;
  /// Visits all snapshots. No resize may be in progress.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const auto& bucket : table_.load(std::memory_order_relaxed)->buckets) {
      for (const node* link = bucket.load(std::memory_order_relaxed); link != nullptr;
           link = link->next.load(std::memory_order_relaxed)) {
        visit(*link->snapshot.load(std::memory_order_relaxed));
      }
    }
  }
  /// Advances a resize by up to `buckets_max` buckets. Returns true if no resize is in progress afterwards. Only then
  /// may you call `find_stale` or `for_each`.
  bool try_finish_resize(std::size_t buckets_max);
  [[nodiscard]] std::size_t bucket_count() const noexcept {
    return table_.load(std::memory_order_relaxed)->buckets.size();
  }
  /// Frees the *retired* (replaced or removed) objects that no reader can still be using.
  void reclaim() { rcu_.reclaim(); }
  [[nodiscard]] std::size_t key_count() const noexcept { return key_count_; }
  [[nodiscard]] std::size_t retired_count() const noexcept { return rcu_.retired_count(); }

 private:
  struct node {
    std::uint64_t hash;                         ///< the key's hash; the key itself is in the snapshot
    std::atomic<const key_snapshot*> snapshot;  ///< never null; owns one reference
    std::atomic<node*> next;
  };
  struct table {
    explicit table(std::size_t size) : buckets(size) {}
    std::vector<std::atomic<node*>> buckets;  ///< the size is a power of two
    std::atomic<table*> next{nullptr};        ///< the new table, during a resize
    std::size_t moved{0};                     ///< buckets moved to `next` so far; only the writer uses it

    [[nodiscard]] std::atomic<node*>& bucket_of(std::uint64_t hash) noexcept {
      return buckets[static_cast<std::size_t>(hash) & (buckets.size() - 1)];
    }
  };

  [[nodiscard]] static bool has_key(const node& link, const any_key& key, std::memory_order order) noexcept {
    return link.hash == key.hash() && link.snapshot.load(order)->key() == key.text();
  }
  /// A bucket points to this marker once a resize has moved its contents to the new table.
  static inline node moved_marker{0, nullptr, nullptr};

  [[nodiscard]] static const key_snapshot* find_in(table& first_table, const any_key& key,
                                                   std::memory_order order) noexcept;
  /// Returns the bucket that currently holds the keys with this hash, in `first_table` or, if a resize has moved it, in
  /// a newer table.
  [[nodiscard]] static std::atomic<node*>& bucket_for(table& first_table, std::uint64_t hash,
                                                      std::memory_order order) noexcept;
  void resize(std::size_t buckets);
  void move_buckets(std::size_t buckets_max);
  static void delete_chain(node* first) noexcept;
  static void release(const key_snapshot* snapshot) noexcept { (void)snapshot_ptr{snapshot, /*add_ref=*/false}; }

  mutable rcu_domain rcu_;
  std::atomic<table*> table_;
  /// The unreachable members; an *origin* is one incarnation of a cluster node. The pointer owns one reference.
  std::atomic<const unreachable_origins*> unreachable_{nullptr};
  std::size_t key_count_{0};
};

}  // namespace muster::receptionist
