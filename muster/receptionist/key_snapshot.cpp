#include "muster/receptionist/key_snapshot.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <new>
#include <type_traits>

namespace muster::receptionist {

namespace {

constexpr std::size_t chunk_rows_max = 256;
constexpr std::size_t chunk_rows_target = 128;
/// A chunk with fewer rows than this is merged with the next one, so that removals do not leave many tiny chunks.
constexpr std::size_t chunk_rows_min = 32;

/// Calls `visit` for the node incarnations that are unreachable in only one of `a` and `b`. Returns true as soon as a
/// call returns true.
template <typename Visit>
bool any_of_difference(const unreachable_origins* a, const unreachable_origins* b, Visit&& visit) {
  const std::span<const origin_ptr> left = a ? std::span{a->origins} : std::span<const origin_ptr>{};
  const std::span<const origin_ptr> right = b ? std::span{b->origins} : std::span<const origin_ptr>{};
  std::size_t i = 0, j = 0;
  while (i < left.size() || j < right.size()) {
    if (i < left.size() && j < right.size() && left[i] == right[j]) {
      ++i, ++j;
    } else if (j == right.size() || (i < left.size() && left[i] < right[j])) {
      if (visit(left[i++])) return true;
    } else if (visit(right[j++])) {
      return true;
    }
  }
  return false;
}

/// Collects the chunks of a new snapshot.
class builder {
 public:
  explicit builder(std::size_t chunks_before) { chunks_.reserve(chunks_before + 1); }

  [[nodiscard]] bool is_underfull() const noexcept { return !rows_.empty() && rows_.size() < chunk_rows_min; }
  void add(const row& value) { rows_.push_back(value); }
  void add_all(std::span<const row> rows) { rows_.insert(rows_.end(), rows.begin(), rows.end()); }
  void share(const chunk_ptr& unchanged) {
    flush();
    chunks_.push_back(unchanged);
  }
  /// Turns the rows that were added since the last flush into chunks.
  void flush() {
    const std::size_t count = rows_.size();
    const std::size_t pieces = count == 0                ? 0
                               : count <= chunk_rows_max ? 1
                                                         : (count + chunk_rows_target - 1) / chunk_rows_target;
    for (std::size_t i = 0; i < pieces; ++i) {
      const std::size_t begin = count * i / pieces;
      const std::size_t end = count * (i + 1) / pieces;
      chunks_.push_back(chunk::from_rows(std::span{rows_}.subspan(begin, end - begin)));
    }
    rows_.clear();
  }
  [[nodiscard]] std::vector<chunk_ptr>& chunks() noexcept { return chunks_; }
  /// Returns the builder's only row, if it has no other rows and no chunks; otherwise null.
  [[nodiscard]] row* only_row() noexcept { return chunks_.empty() && rows_.size() == 1 ? &rows_.front() : nullptr; }

 private:
  std::vector<chunk_ptr> chunks_;
  std::vector<row> rows_;
};

/// Identifies a snapshot's rows that belong to nodes that were removed from the cluster. Only a few removed nodes have
/// rows at any time, so a linear search among them is enough.
class hidden_rows {
 public:
  hidden_rows(const snapshot_ptr& snapshot, const unreachable_ptr& unreachable) {
    if (!snapshot || !unreachable) return;
    for (const origin_ptr& removed : unreachable->gone) {
      if (snapshot->has_rows_of(removed)) origins_.push_back(removed);
    }
  }
  [[nodiscard]] bool contains(const row& value) const noexcept {
    return !origins_.empty() && std::ranges::contains(origins_, value.origin);
  }
  /// True if any of `rows` belongs to a removed node. It uses a binary search, because the rows are sorted by node.
  [[nodiscard]] bool any_in(std::span<const row> rows) const noexcept {
    return std::ranges::any_of(origins_, [&](const origin_ptr& removed) {
      const auto found = std::ranges::lower_bound(rows, row{removed, {}, 0, {}});
      return found != rows.end() && found->origin == removed;
    });
  }

 private:
  std::vector<origin_ptr> origins_;
};

void merge(builder& into, std::span<const row> rows, std::span<const edit> edits, const hidden_rows& hidden) {
  const auto keep = [&](const row& old_row) {
    if (!hidden.contains(old_row)) into.add(old_row);
  };
  auto old_row = rows.begin();
  for (const edit& change : edits) {
    while (old_row != rows.end() && *old_row < change.value) keep(*old_row++);
    if (!change.is_removal) {
      into.add(change.value);
    } else if (old_row != rows.end() && *old_row == change.value) {
      ++old_row;
    }
  }
  for (; old_row != rows.end(); ++old_row) keep(*old_row);
}

/// Compares rows like `operator<=>`, except that it treats two `origin_record`s with the same id as equal.
std::strong_ordering compare_content(const row& a, const row& b) noexcept {
  if (a.origin != b.origin) {
    if (const auto origins = a.origin->id <=> b.origin->id; origins != 0) return origins;
  }
  if (!a.path.is_same_block(b.path)) {
    if (const auto paths = a.path <=> b.path; paths != 0) return paths;
  }
  if (const auto incarnations = a.incarnation <=> b.incarnation; incarnations != 0) return incarnations;
  return a.type.is_same_block(b.type) ? std::strong_ordering::equal : a.type <=> b.type;
}

/// Returns whether the registration can match a requested message type. It cannot if the actor is on another node and
/// its message type has no name.
bool has_matchable_type(const row& value) noexcept { return value.origin->is_own || !value.type.empty(); }

}  // namespace

std::strong_ordering operator<=>(const row& a, const row& b) noexcept {
  if (a.origin != b.origin) {
    if (const auto origins = a.origin->id <=> b.origin->id; origins != 0) return origins;
    return std::compare_three_way{}(a.origin.get(), b.origin.get());
  }
  return compare_content(a, b);
}

chunk::pointer chunk::from_rows(std::span<row> rows) { return make(rows, /*marked=*/have_one_type(rows)); }

bool chunk::have_one_type(std::span<const row> rows) noexcept {
  return std::ranges::all_of(
      rows, [&](const row& value) { return has_matchable_type(value) && value.type == rows.front().type; });
}

origin_record::origin_record(gossip::origin_id origin, bool is_this_node, std::shared_ptr<row_resolver> shared_resolver)
    : id{std::move(origin)}, is_own{is_this_node}, resolver{std::move(shared_resolver)} {}

bool unreachable_origins::contains(const origin_ptr& origin) const noexcept {
  return std::binary_search(origins.begin(), origins.end(), origin);
}

bool unreachable_origins::is_gone(const origin_ptr& origin) const noexcept {
  return std::binary_search(gone.begin(), gone.end(), origin);
}

snapshot_ptr key_snapshot::merged(const gossip::shared_text& key, const snapshot_ptr& base, std::span<const edit> edits,
                                  unreachable_ptr unreachable) {
  const std::size_t base_chunks = base ? base->chunk_count() : 0;
  builder out{base_chunks};
  const hidden_rows hidden{base, unreachable};
  if (base_chunks == 0) merge(out, {}, edits, hidden);
  auto next = edits.begin();
  for (std::size_t i = 0; i < base_chunks; ++i) {
    // Edits before the first row of the next chunk belong to this chunk.
    const auto end = i + 1 == base_chunks
                         ? edits.end()
                         : std::lower_bound(next, edits.end(), base->rows_of(i + 1).front(),
                                            [](const edit& change, const row& first) { return change.value < first; });
    if (next != end || hidden.any_in(base->rows_of(i))) {
      if (!out.is_underfull()) out.flush();
      merge(out, base->rows_of(i), {next, end}, hidden);
    } else if (out.is_underfull() || base->is_single()) {
      out.add_all(base->rows_of(i));
    } else {
      out.share(base->items()[i]);
    }
    next = end;
  }
  if (row* const only = out.only_row()) return from_row(key, std::move(*only), std::move(unreachable));
  out.flush();
  std::vector<chunk_ptr>& chunks = out.chunks();
  if (chunks.empty()) return nullptr;
  std::size_t row_count = 0;
  for (const chunk_ptr& part : chunks) row_count += part->items().size();
  const row& first = chunks.front()->items().front();
  const bool mixed = !std::ranges::all_of(
      chunks, [&](const chunk_ptr& part) { return part->has_one_type() && part->items().front().type == first.type; });
  return make(chunks, mixed, key, row_count, std::move(unreachable));
}

snapshot_ptr key_snapshot::merged_with(const gossip::shared_text& key, const snapshot_ptr& base, const row& value,
                                       bool is_removal, unreachable_ptr unreachable) {
  // Fast paths for adding or removing a key's only row.
  if (!base) return from_row(key, value, std::move(unreachable));
  if (base->is_single() && is_removal) return nullptr;
  const edit single_edit{value, is_removal};
  return merged(key, base, {&single_edit, 1}, std::move(unreachable));
}

snapshot_ptr key_snapshot::from_row(const gossip::shared_text& key, row value, unreachable_ptr unreachable) {
  static_assert(std::is_nothrow_move_constructible_v<row>);
  key_snapshot* const snapshot = make_with_storage(sizeof(row), /*marked=*/!has_matchable_type(value), key,
                                                   std::size_t{1}, std::move(unreachable));
  ::new (static_cast<void*>(snapshot + 1)) row(std::move(value));
  return pointer{snapshot};
}

key_snapshot::key_snapshot(gossip::shared_text key, std::size_t row_count, unreachable_ptr unreachable) noexcept
    : row_count_{static_cast<std::uint32_t>(row_count)}, key_{std::move(key)}, unreachable_{std::move(unreachable)} {}

key_snapshot::~key_snapshot() {
  if (is_single()) std::destroy_at(reinterpret_cast<row*>(this + 1));
}

view_cache::~view_cache() {
  const entry* view = views_.load(std::memory_order_acquire);
  while (view != nullptr) delete std::exchange(view, view->next);
}

key_snapshot::position key_snapshot::lower_bound(const row& registration) const noexcept {
  if (is_single()) return {0, front() < registration ? std::size_t{1} : std::size_t{0}};
  const auto chunks = items();
  // Find the last chunk that begins at or before the row.
  const auto after =
      std::ranges::upper_bound(chunks, registration, std::ranges::less{},
                               [](const chunk_ptr& part) -> const row& { return part->items().front(); });
  if (after == chunks.begin()) return {0, 0};
  const auto chunk_number = static_cast<std::size_t>(std::distance(chunks.begin(), after)) - 1;
  const auto rows = chunks[chunk_number]->items();
  const auto found = std::ranges::lower_bound(rows, registration);
  return {chunk_number, static_cast<std::size_t>(std::distance(rows.begin(), found))};
}

bool key_snapshot::is_single() const noexcept { return items().empty(); }

std::size_t key_snapshot::chunk_count() const noexcept { return is_single() ? 1 : items().size(); }

std::span<const row> key_snapshot::rows_of(std::size_t chunk_number) const noexcept {
  static_assert(sizeof(key_snapshot) % alignof(row) == 0);
  if (is_single()) return {reinterpret_cast<const row*>(this + 1), 1};
  return items()[chunk_number]->items();
}

std::span<const row> key_snapshot::rows_covering_types(std::size_t chunk_number) const noexcept {
  const auto rows = rows_of(chunk_number);
  return is_single() || items()[chunk_number]->has_one_type() ? rows.first(1) : rows;
}

const row& key_snapshot::front() const noexcept { return rows_of(0).front(); }

bool key_snapshot::contains(const row& registration) const noexcept {
  bool found = false;
  visit_from(registration, [&](const row& candidate) {
    found = candidate == registration;
    return false;
  });
  return found;
}

bool key_snapshot::has_rows_of(const origin_ptr& origin) const noexcept {
  bool found = false;
  visit_from(row{origin, {}, 0, {}}, [&](const row& candidate) {
    found = candidate.origin == origin;
    return false;
  });
  return found;
}

const view_cache::entry* view_cache::find(const void* kind) const noexcept {
  const entry* view = views_.load(std::memory_order_acquire);
  while (view != nullptr && view->kind != kind) view = view->next;
  return view;
}

const view_cache::entry& view_cache::add(std::unique_ptr<entry> new_view) const noexcept {
  const entry* first = views_.load(std::memory_order_acquire);
  while (true) {
    for (const entry* cached = first; cached != nullptr; cached = cached->next) {
      if (cached->kind == new_view->kind) return *cached;
    }
    new_view->next = first;
    if (views_.compare_exchange_weak(first, new_view.get(), std::memory_order_acq_rel, std::memory_order_acquire)) {
      return *new_view.release();
    }
  }
}

bool same_origins(const unreachable_origins* a, const unreachable_origins* b) {
  return !any_of_difference(a, b, [](const origin_ptr&) { return true; });
}

bool reachability_differs(const key_snapshot& rows, const unreachable_origins* unreachable) noexcept {
  const unreachable_origins* const previous = rows.unreachable().get();
  const auto has_rows = [&](const origin_ptr& origin) { return rows.has_rows_of(origin); };
  if (previous == unreachable) return false;
  return any_of_difference(previous, unreachable, has_rows) ||
         (unreachable != nullptr && std::ranges::any_of(unreachable->gone, has_rows));
}

snapshot_ptr with_unreachable(const snapshot_ptr& rows, const unreachable_ptr& unreachable) {
  if (!rows || !reachability_differs(*rows, unreachable.get())) return rows;
  return key_snapshot::merged(rows->key(), rows, {}, unreachable);
}

bool same_content(const snapshot_ptr& a, const snapshot_ptr& b) noexcept {
  if (a == b) return true;
  if (!a || !b || a->size() != b->size()) return false;
  const bool can_skip_shared_chunks = a->unreachable() == b->unreachable() && !a->is_single() && !b->is_single();
  std::size_t i = 0, j = 0, offset_a = 0, offset_b = 0;  // i and j are chunk numbers
  while (i < a->chunk_count() && j < b->chunk_count()) {
    if (offset_a == 0 && offset_b == 0 && can_skip_shared_chunks && a->items()[i] == b->items()[j]) {
      ++i, ++j;
      continue;
    }
    const row& row_of_a = a->rows_of(i)[offset_a];
    const row& row_of_b = b->rows_of(j)[offset_b];
    if (compare_content(row_of_a, row_of_b) != 0 || a->is_reachable(row_of_a) != b->is_reachable(row_of_b)) {
      return false;
    }
    if (++offset_a == a->rows_of(i).size()) ++i, offset_a = 0;
    if (++offset_b == b->rows_of(j).size()) ++j, offset_b = 0;
  }
  return true;
}

bool differs_for_type(const snapshot_ptr& a, const snapshot_ptr& b, std::string_view type) noexcept {
  const auto has_type = [&](const row& value) { return has_matchable_type(value) && value.type.view() == type; };
  const auto all_have_type = [&](const snapshot_ptr& snapshot) {
    return !snapshot || (!snapshot->is_mixed() && has_type(snapshot->front()));
  };
  if (all_have_type(a) && all_have_type(b)) return true;

  struct cursor {
    const key_snapshot* snapshot;
    std::size_t chunk{0};
    std::size_t offset{0};

    [[nodiscard]] bool is_end() const noexcept { return snapshot == nullptr || chunk == snapshot->chunk_count(); }
    [[nodiscard]] const row& current() const noexcept { return snapshot->rows_of(chunk)[offset]; }
    /// Advances by one row. Returns true if that leaves the current chunk.
    bool step() noexcept {
      if (++offset < snapshot->rows_of(chunk).size()) return false;
      ++chunk, offset = 0;
      return true;
    }
  };
  cursor left{a.get()};
  cursor right{b.get()};
  const bool can_skip_shared_chunks =
      a && b && a->unreachable() == b->unreachable() && !a->is_single() && !b->is_single();
  // Advances the cursor to a row of `type` or to the end, and returns true. On entering a new chunk, it stops early and
  // returns false. That lets the loop below skip a chunk that both snapshots share.
  const auto seek = [&](cursor& side) {
    while (!side.is_end() && !has_type(side.current())) {
      if (side.step()) return side.is_end();
    }
    return true;
  };
  while (true) {
    if (can_skip_shared_chunks && left.offset == 0 && right.offset == 0 && !left.is_end() && !right.is_end() &&
        a->items()[left.chunk] == b->items()[right.chunk]) {
      ++left.chunk, ++right.chunk;
      continue;
    }
    if (!seek(left) || !seek(right)) continue;
    if (left.is_end() || right.is_end()) return left.is_end() != right.is_end();
    if (compare_content(left.current(), right.current()) != 0 ||
        a->is_reachable(left.current()) != b->is_reachable(right.current()))
      return true;
    left.step();
    right.step();
  }
}

}  // namespace muster::receptionist
