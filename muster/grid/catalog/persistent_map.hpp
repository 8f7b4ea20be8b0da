#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/counted.hpp"
#include "muster/grid/catalog/trie_node.hpp"

namespace muster::grid::catalog {

/// Maps keys to shared records, and has value semantics. A copy only increments one reference count. After a change,
/// the copy still shares all nodes with the original, except those on the path to the changed record. The map is a hash
/// trie with 32 branches (Bagwell, "Ideal Hash Trees", 2001). The trie is *canonical*: its shape depends only on its
/// content (Steindorfer and Vinju, "Optimizing Hash-Array Mapped Tries", 2015). So maps with equal content iterate in
/// the same order.
///
/// `Index` defines the records and their keys: the types `record` and `key`, and the functions `key_of(record)` and
/// `hash(key)`. Records derive from `counted`. Keys must be comparable and cheap to copy, like a `string_view`.
///
/// Any thread may read a map, or copy it. Only one thread may change a given copy. Nodes that are not shared are
/// changed in place, so loading many records copies nothing, and a series of changes copies each shared node at most
/// once.
///
/// The trie takes about 16 bytes per record, including an 8-byte slot. `find`, `set` and `erase` are O(log32 n).
template <typename Index>
class persistent_map {
 public:
  using record = typename Index::record;
  using key = typename Index::key;
  class iterator;

  persistent_map() noexcept = default;
  persistent_map(const persistent_map& other) noexcept : root_{other.root_} {
    if (root_ != nullptr) root_->retain();
  }
  persistent_map(persistent_map&& other) noexcept : root_{std::exchange(other.root_, nullptr)} {}
  persistent_map& operator=(persistent_map other) noexcept {
    std::swap(root_, other.root_);
    return *this;
  }
  ~persistent_map() {
    if (root_ != nullptr) root_->release();
  }

  [[nodiscard]] std::size_t size() const noexcept { return root_ != nullptr ? root_->records() : 0; }
  [[nodiscard]] bool empty() const noexcept { return root_ == nullptr; }
  /// Whether one map is an unchanged copy of the other. O(1).
  [[nodiscard]] bool is_same_as(const persistent_map& other) const noexcept { return root_ == other.root_; }
  /// The root node, or null if the map is empty. It is exposed so that a comparison of two maps can skip their shared
  /// nodes.
  [[nodiscard]] const trie_node<record>* root() const noexcept { return root_; }

  /// Returns null if the key is missing. A record lives as long as any map that contains it.
  [[nodiscard]] const record* find(const key& search_key) const noexcept {
    return lookup</*OnlyUnshared=*/false>(root_, search_key);
  }

  /// Like `find`, but the caller may change the record, except for its key. Also returns null if the record or a node
  /// above it is shared. In that case, copy the record and pass the copy to `set`.
  [[nodiscard]] record* find_unshared(const key& search_key) noexcept {
    return const_cast<record*>(lookup</*OnlyUnshared=*/true>(root_, search_key));
  }

  /// Inserts a record. If one with the same key exists, replaces it and returns the old one.
  ref<record> set(ref<record> added) noexcept {
    const auto hash = Index::hash(Index::key_of(*added));
    const record* leaf = added.detach();
    if (root_ == nullptr) {
      root_ = node::make(bit_at(hash, /*shift=*/0), /*slots=*/1, /*records=*/1);
      root_->at(0) = slot{leaf};
      return {};
    }
    root_ = insert(root_, /*shift=*/0, hash, leaf);
    return ref<record>{leaf, /*add_ref=*/false};  // `insert` has set `leaf` to the replaced record, or to null
  }

  /// Removes the record and returns it; null if there is none.
  ref<record> erase(const key& search_key) noexcept {
    if (find(search_key) == nullptr) return {};  // Check first, so that erasing a missing key copies no shared nodes.
    const record* removed = nullptr;
    const slot rest = remove(root_, /*shift=*/0, Index::hash(search_key), search_key, removed);
    if (rest.is_node()) {
      root_ = rest.child();
    } else if (rest.leaf() == nullptr) {
      root_ = nullptr;
    } else {
      root_ = node::make(bit_at(Index::hash(Index::key_of(*rest.leaf())), /*shift=*/0), /*slots=*/1, /*records=*/1);
      root_->at(0) = rest;
    }
    return ref<record>{removed, /*add_ref=*/false};
  }

  /// Returns the k-th record in iteration order; k must be less than `size()`. Reads up to 32 slots per level.
  [[nodiscard]] const record& nth(std::size_t k) const noexcept {
    MUSTER_INVARIANT(k < size(), "k is less than the size");
    const node* current = root_;
    for (std::size_t i = 0;;) {
      const slot& entry = current->at(i);
      const std::size_t records = entry.records();
      if (k >= records) {
        k -= records;
        ++i;
      } else if (entry.is_node()) {
        current = entry.child();
        i = 0;
      } else {
        return *entry.leaf();
      }
    }
  }

  [[nodiscard]] iterator begin() const noexcept { return iterator{root_}; }
  [[nodiscard]] std::default_sentinel_t end() const noexcept { return {}; }

  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    for (const record& entry : *this) visit(entry);
  }

 private:
  using node = trie_node<record>;
  using slot = trie_slot<record>;

  static constexpr unsigned bits_per_level = 5;
  static constexpr unsigned hash_bits = 64;
  static constexpr std::size_t levels_max = hash_bits / bits_per_level + 2;  // the last level holds hash collisions

  [[nodiscard]] static constexpr std::uint32_t bit_at(std::uint64_t hash, unsigned shift) noexcept {
    return std::uint32_t{1} << ((hash >> shift) & 31U);
  }

  template <bool OnlyUnshared>
  [[nodiscard]] static const record* lookup(const node* current, const key& search_key) noexcept {
    if (current == nullptr) return nullptr;
    const auto hash = Index::hash(search_key);
    for (unsigned shift = 0;; shift += bits_per_level) {
      if (OnlyUnshared && !current->is_unshared()) return nullptr;
      if (shift >= hash_bits) return lookup_colliding<OnlyUnshared>(*current, search_key);
      const auto bit = bit_at(hash, shift);
      if ((current->bitmap() & bit) == 0) return nullptr;
      const slot entry = current->at(current->position_of(bit));
      if (!entry.is_node()) return match_leaf<OnlyUnshared>(*entry.leaf(), search_key);
      current = entry.child();
    }
  }

  template <bool OnlyUnshared>
  [[nodiscard]] static const record* match_leaf(const record& leaf, const key& search_key) noexcept {
    if (!(Index::key_of(leaf) == search_key)) return nullptr;
    return OnlyUnshared && !leaf.is_unshared() ? nullptr : &leaf;
  }

  template <bool OnlyUnshared>
  [[nodiscard]] static const record* lookup_colliding(const node& current, const key& search_key) noexcept {
    for (std::size_t i = 0, end = current.slots(); i != end; ++i) {
      const record& leaf = *current.at(i).leaf();
      if (Index::key_of(leaf) == search_key) return match_leaf<OnlyUnshared>(leaf, search_key);
    }
    return nullptr;
  }

  /// Inserts `leaf` below `current`, and returns the updated node. Takes ownership of one reference each to `current`
  /// and `leaf`. Sets `leaf` to the replaced record, or to null.
  [[nodiscard]] static node* insert(node* current, unsigned shift, std::uint64_t hash, const record*& leaf) noexcept {
    if (shift >= hash_bits) return insert_colliding(current, leaf);
    const auto bit = bit_at(hash, shift);
    const auto position = current->position_of(bit);
    if ((current->bitmap() & bit) == 0) return current->insert_at(position, bit, slot{std::exchange(leaf, nullptr)});

    current = current->unshare();
    const slot entry = current->at(position);
    const auto records_before = entry.records();
    if (entry.is_node()) {
      current->replace(position, slot{insert(entry.child(), shift + bits_per_level, hash, leaf)}, records_before);
    } else if (Index::key_of(*entry.leaf()) == Index::key_of(*leaf)) {
      current->at(position) = slot{std::exchange(leaf, entry.leaf())};
    } else {
      const auto other_hash = Index::hash(Index::key_of(*entry.leaf()));
      node* pair_node =
          make_pair_node(shift + bits_per_level, entry.leaf(), other_hash, std::exchange(leaf, nullptr), hash);
      current->replace(position, slot{pair_node}, records_before);
    }
    return current;
  }

  [[nodiscard]] static node* insert_colliding(node* current, const record*& leaf) noexcept {
    const key new_key = Index::key_of(*leaf);
    std::size_t position = 0;
    while (position != current->slots() && Index::key_of(*current->at(position).leaf()) < new_key) ++position;
    if (position != current->slots() && Index::key_of(*current->at(position).leaf()) == new_key) {
      current = current->unshare();
      const record* replaced = current->at(position).leaf();
      current->at(position) = slot{std::exchange(leaf, replaced)};
      return current;
    }
    return current->insert_at(position, /*bit=*/0, slot{std::exchange(leaf, nullptr)});
  }

  /// Creates a node for two records whose hashes are equal in the bits below `shift`.
  [[nodiscard]] static node* make_pair_node(unsigned shift, const record* left, std::uint64_t left_hash,
                                            const record* right, std::uint64_t right_hash) noexcept {
    if (shift >= hash_bits) {
      node* pair_node = node::make(/*bitmap=*/0, /*slots=*/2, /*records=*/2);
      if (Index::key_of(*right) < Index::key_of(*left)) std::swap(left, right);
      pair_node->at(0) = slot{left};
      pair_node->at(1) = slot{right};
      return pair_node;
    }
    const auto left_bit = bit_at(left_hash, shift);
    const auto right_bit = bit_at(right_hash, shift);
    if (left_bit == right_bit) {
      node* inner = node::make(left_bit, /*slots=*/1, /*records=*/2);
      inner->at(0) = slot{make_pair_node(shift + bits_per_level, left, left_hash, right, right_hash)};
      return inner;
    }
    node* pair_node = node::make(left_bit | right_bit, /*slots=*/2, /*records=*/2);
    pair_node->at(left_bit < right_bit ? 0 : 1) = slot{left};
    pair_node->at(left_bit < right_bit ? 1 : 0) = slot{right};
    return pair_node;
  }

  /// Removes `search_key` from `current`, which must contain it, and takes over the reference to `current`. Returns the
  /// remainder of `current`: a node, a single record, or an empty slot. A single record is returned without its node,
  /// because in a canonical trie only the root may hold just one record.
  [[nodiscard]] static slot remove(node* current, unsigned shift, std::uint64_t hash, const key& search_key,
                                   const record*& removed) noexcept {
    const std::uint32_t bit = shift < hash_bits ? bit_at(hash, shift) : 0;
    std::size_t position = 0;
    if (bit != 0) {
      position = current->position_of(bit);
    } else {
      while (!(Index::key_of(*current->at(position).leaf()) == search_key)) ++position;
    }
    if (current->at(position).is_node()) {
      current = current->unshare();
      const slot entry = current->at(position);
      const auto records_before = entry.records();
      current->replace(position, remove(entry.child(), shift + bits_per_level, hash, search_key, removed),
                       records_before);
    } else {
      current = current->remove_at(position, bit, removed);
    }
    if (current->records() > 1) return slot{current};
    const slot rest = current->records() == 1 ? current->at(0) : slot{};
    current->deallocate();
    return rest;
  }

  node* root_{nullptr};
};

/// Visits the records in an order that their hashes determine. The iterator does not keep the nodes alive, so the map
/// must not be changed or destroyed while the iterator is in use.
template <typename Index>
class persistent_map<Index>::iterator {
 public:
  using value_type = record;
  using reference = const record&;
  using pointer = const record*;
  using difference_type = std::ptrdiff_t;
  using iterator_category = std::input_iterator_tag;

  iterator() noexcept = default;

  [[nodiscard]] reference operator*() const noexcept {
    return *path_[depth_ - 1].parent->at(path_[depth_ - 1].position).leaf();
  }
  [[nodiscard]] pointer operator->() const noexcept { return &**this; }
  iterator& operator++() noexcept {
    ++path_[depth_ - 1].position;
    advance_to_record();
    return *this;
  }
  void operator++(int) noexcept { ++*this; }
  [[nodiscard]] friend bool operator==(const iterator& it, std::default_sentinel_t) noexcept { return it.depth_ == 0; }

 private:
  friend class persistent_map;

  struct step {
    const node* parent;
    std::size_t position;
  };

  explicit iterator(const node* root) noexcept {
    if (root == nullptr) return;
    path_[depth_++] = {root, 0};
    advance_to_record();
  }

  /// Advances to the next record, unless the current slot already holds a record.
  void advance_to_record() noexcept {
    while (depth_ != 0) {
      const step top = path_[depth_ - 1];
      if (top.position == top.parent->slots()) {
        if (--depth_ != 0) ++path_[depth_ - 1].position;
      } else if (top.parent->at(top.position).is_node()) {
        path_[depth_++] = {top.parent->at(top.position).child(), 0};
      } else {
        return;
      }
    }
  }

  std::array<step, levels_max> path_{};
  std::size_t depth_{0};
};

}  // namespace muster::grid::catalog
