#pragma once

#include <array>
#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "muster/gossip/identity.hpp"
#include "muster/receptionist/counted_array.hpp"

namespace muster::receptionist {

class row_resolver;

/// Describes an *origin*: the node incarnation on which an actor was registered. All registrations (`row`s) of that
/// incarnation share this record.
struct origin_record : boost::intrusive_ref_counter<origin_record> {
  origin_record(gossip::origin_id origin, bool is_this_node, std::shared_ptr<row_resolver> shared_resolver);

  const gossip::origin_id id;
  const bool is_own;  ///< true for this node
  /// Turns this node incarnation's registrations into actor refs; may be null in tests.
  const std::shared_ptr<row_resolver> resolver;
};
using origin_ptr = boost::intrusive_ptr<const origin_record>;

/// One registration under a key. Rows are sorted by node and then path, so the order is the same on all nodes. The rows
/// of one `origin_record` are always adjacent, even if a node has rejoined and has two records with the same id.
struct row {
  origin_ptr origin;
  gossip::shared_text path;
  std::uint64_t incarnation{0};  ///< the actor's incarnation
  gossip::shared_text type;      ///< the name of the actor's message type; may be empty

  friend bool operator==(const row& a, const row& b) noexcept { return (a <=> b) == std::strong_ordering::equal; }
  friend std::strong_ordering operator<=>(const row& a, const row& b) noexcept;
};

/// The addition or removal of one registration.
struct edit {
  row value;
  bool is_removal{false};
};

/// The origins (node incarnations) that cannot be reached now. A null pointer stands for the empty set.
struct unreachable_origins : boost::intrusive_ref_counter<unreachable_origins> {
  std::vector<origin_ptr> origins;  ///< sorted by pointer
  /// The node incarnations that were removed from the cluster, sorted by pointer. New snapshots leave out their
  /// registrations.
  std::vector<origin_ptr> gone;

  [[nodiscard]] bool contains(const origin_ptr& origin) const noexcept;
  [[nodiscard]] bool is_gone(const origin_ptr& origin) const noexcept;
};
using unreachable_ptr = boost::intrusive_ptr<const unreachable_origins>;

/// True if `a` and `b` list the same unreachable nodes. The removed nodes (`gone`) are not compared.
[[nodiscard]] bool same_origins(const unreachable_origins* a, const unreachable_origins* b);

/// Owns the *views* of a snapshot or a chunk: data that is derived from its rows, such as their actor refs.
class view_cache {
 public:
  /// Returns the cached `View`, which `fill(view)` completes on first use. `is_variant` selects a second view of that
  /// type. Any thread may call it. If two threads create the view concurrently, only one result is kept.
  template <typename View, typename Fill>
  [[nodiscard]] const View& view(const Fill& fill, bool is_variant = false) const {
    const void* const kind = &typed_entry<View>::kinds[is_variant ? 1 : 0];
    if (const entry* const found = find(kind)) return static_cast<const typed_entry<View>*>(found)->view;
    auto made = std::make_unique<typed_entry<View>>();
    made->kind = kind;
    fill(made->view);
    return static_cast<const typed_entry<View>&>(add(std::move(made))).view;
  }

 protected:
  ~view_cache();

 private:
  struct entry {
    virtual ~entry() = default;
    const void* kind{nullptr};
    const entry* next{nullptr};
  };
  template <typename View>
  struct typed_entry final : entry {
    static constexpr std::array<char, 2> kinds{};  // their addresses identify the views of this type
    View view;
  };

  [[nodiscard]] const entry* find(const void* kind) const noexcept;
  [[nodiscard]] const entry& add(std::unique_ptr<entry> new_view) const noexcept;

  mutable std::atomic<const entry*> views_{nullptr};
};

/// Up to 256 consecutive rows of a `key_snapshot`. Successive snapshots of a key share their unchanged chunks.
class chunk final : public counted_array<chunk, row>, public view_cache {
 public:
  /// Moves the rows into a new chunk.
  [[nodiscard]] static pointer from_rows(std::span<row> rows);

  ~chunk() = default;
  /// True if all rows are known to have the same message type. A remote actor's row without a type name has an unknown
  /// type, and makes the result false. The result is precomputed, and stored as the flag of `counted_array`.
  [[nodiscard]] bool has_one_type() const noexcept { return is_marked(); }

 private:
  friend counted_array;
  chunk() noexcept = default;
  [[nodiscard]] static bool have_one_type(std::span<const row> rows) noexcept;
};
using chunk_ptr = chunk::pointer;

/// An immutable snapshot of all registrations under one key. It is never empty; null stands for no registrations.
/// Making the next version of a snapshot with n rows copies only the changed chunks and about n/128 chunk pointers. So
/// even a key with 100,000 rows can get a new snapshot after every change. Most keys have a single row, which is stored
/// inline without a chunk.
class key_snapshot final : public counted_array<key_snapshot, chunk_ptr>, public view_cache {
 public:
  /// Returns `base` with the sorted `edits` applied, and without the rows of removed nodes (`unreachable->gone`). Edits
  /// may remove only rows that `base` has, and add only rows that it lacks. Returns null if no row is left.
  [[nodiscard]] static pointer merged(const gossip::shared_text& key, const pointer& base, std::span<const edit> edits,
                                      unreachable_ptr unreachable);
  /// Returns `base` with one row added or removed. This is a faster form of `merged` for the common case of a single
  /// edit.
  [[nodiscard]] static pointer merged_with(const gossip::shared_text& key, const pointer& base, const row& value,
                                           bool is_removal, unreachable_ptr unreachable);

  ~key_snapshot();

  [[nodiscard]] const gossip::shared_text& key() const noexcept { return key_; }
  [[nodiscard]] std::size_t size() const noexcept { return row_count_; }
  [[nodiscard]] bool contains(const row& registration) const noexcept;
  [[nodiscard]] bool is_reachable(const row& registration) const noexcept {
    return unreachable_ == nullptr || !unreachable_->contains(registration.origin);
  }
  [[nodiscard]] bool has_rows_of(const origin_ptr& origin) const noexcept;
  /// True unless all rows are known to have the same message type. A remote actor's row without a type name has an
  /// unknown type. The result is precomputed, and stored as the flag of `counted_array`.
  [[nodiscard]] bool is_mixed() const noexcept { return is_marked(); }
  [[nodiscard]] const row& front() const noexcept;
  [[nodiscard]] const unreachable_ptr& unreachable() const noexcept { return unreachable_; }

  /// Visits the rows in order, beginning with the first row that is not less than `from`, until `visit(row)` returns
  /// false.
  template <typename Visit>
  void visit_from(const row& from, Visit&& visit) const {
    const auto [chunk_number, offset] = lower_bound(from);
    std::size_t begin = offset;
    for (std::size_t i = chunk_number; i < chunk_count(); ++i, begin = 0) {
      const auto rows = rows_of(i);
      for (std::size_t j = begin; j < rows.size(); ++j) {
        if (!visit(rows[j])) return;
      }
    }
  }
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (std::size_t i = 0; i < chunk_count(); ++i) {
      for (const row& value : rows_of(i)) visit(value);
    }
  }

  /// Calls `visit` with at least one row of each message type. If all rows of a chunk have the same type, only the
  /// first is visited.
  template <typename Visit>
  void for_each_type(Visit&& visit) const {
    for (std::size_t i = 0; i < chunk_count(); ++i) {
      for (const row& value : rows_covering_types(i)) visit(value);
    }
  }

  /// Calls `visit(rows, cache)` for each chunk, in order. Views of these rows stay in `cache` while the rows are
  /// unchanged.
  template <typename Visit>
  void for_each_chunk(Visit&& visit) const {
    if (is_single()) return visit(rows_of(0), *this);
    for (const chunk_ptr& part : items()) visit(part->items(), *part);
  }

 private:
  friend counted_array;
  key_snapshot(gossip::shared_text key, std::size_t row_count, unreachable_ptr unreachable) noexcept;

  [[nodiscard]] static pointer from_row(const gossip::shared_text& key, row value, unreachable_ptr unreachable);
  /// True if the snapshot has a single row, which it stores inline instead of in a chunk.
  [[nodiscard]] bool is_single() const noexcept;
  [[nodiscard]] std::size_t chunk_count() const noexcept;
  [[nodiscard]] std::span<const row> rows_of(std::size_t chunk_number) const noexcept;
  /// Returns enough of the chunk's rows to cover all its message types: the first row if there is only one type, and
  /// otherwise all rows.
  [[nodiscard]] std::span<const row> rows_covering_types(std::size_t chunk_number) const noexcept;

  friend bool same_content(const pointer& a, const pointer& b) noexcept;
  friend bool differs_for_type(const pointer& a, const pointer& b, std::string_view type) noexcept;
  struct position {
    std::size_t chunk;
    std::size_t offset;
  };
  [[nodiscard]] position lower_bound(const row& registration) const noexcept;

  const std::uint32_t row_count_;
  const gossip::shared_text key_;
  const unreachable_ptr unreachable_;
};
using snapshot_ptr = key_snapshot::pointer;

/// True if the snapshot would change under the new set of `unreachable` nodes: a row would be dropped, or its
/// reachability would change.
[[nodiscard]] bool reachability_differs(const key_snapshot& rows, const unreachable_origins* unreachable) noexcept;
/// Returns a copy of the snapshot that reflects the new set of `unreachable` nodes, or `rows` itself if no row is
/// affected.
[[nodiscard]] snapshot_ptr with_unreachable(const snapshot_ptr& rows, const unreachable_ptr& unreachable);

/// True if both snapshots have the same registrations and reachability. For speed, it skips the chunks that they share.
[[nodiscard]] bool same_content(const snapshot_ptr& a, const snapshot_ptr& b) noexcept;
/// Returns whether the two snapshots differ in their rows of the message type `type`. Call it only if `same_content`
/// is false: when all rows have that type, it returns true without comparing them. It skips chunks that both share.
[[nodiscard]] bool differs_for_type(const snapshot_ptr& a, const snapshot_ptr& b, std::string_view type) noexcept;

}  // namespace muster::receptionist
