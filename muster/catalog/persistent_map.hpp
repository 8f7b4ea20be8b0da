#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/catalog/counted.hpp"
#include "muster/catalog/trie_node.hpp"

namespace muster::catalog {

/// A map with value semantics from keys to shared records. A copy only increments one reference count. After a change,
/// the copy still shares all nodes with the original, except those on the path to the changed record. The map is a hash
/// trie with 32 branches (Bagwell, "Ideal Hash Trees", 2001), in canonical form as in Steindorfer and Vinju,
/// "Optimizing Hash-Array Mapped Tries" (2015). So maps with equal content iterate in the same order, even if they
/// were built by different changes.
///
/// `Index` defines the records and their keys: the types `record` (a `counted`) and `key`, and the functions
/// `key_of(record)` and `hash(key)`. Keys must be comparable and cheap to copy, such as views into the record.
///
/// Any thread may read a map, or copy it. Only one thread may change a given copy. Nodes that are not shared are
/// changed in place, so loading many records copies nothing, and a series of changes copies each shared node at most
/// once.
///
/// Memory: a slot of 8 bytes per record, and about the same again for nodes. find, set and erase are O(log32 n).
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
  /// Null if the map is empty. For traversals that skip the nodes which two maps share.
  [[nodiscard]] const trie_node<record>* root() const noexcept { return root_; }

  /// The record, or null. It lives as long as any map that contains it.
  [[nodiscard]] const record* find(const key& search_key) const noexcept { return lookup<false>(root_, search_key); }

  /// The record, to be changed in place except for its key. Null if the record or a node above it is shared; then `set`
  /// a changed copy instead.
  [[nodiscard]] record* find_unshared(const key& search_key) noexcept {
    return const_cast<record*>(lookup<true>(root_, search_key));
  }

  /// Inserts a record. If one with the same key exists, replaces it and returns the old one.
  ref<record> set(ref<record> added) noexcept {
    const auto hash = Index::hash(Index::key_of(*added));
    const record* leaf = added.detach();
    if (root_ == nullptr) {
      root_ = node::make(bit_at(hash, 0), 1, 1);
      root_->at(0) = slot{leaf};
      return {};
    }
    root_ = insert(root_, 0, hash, leaf);
    return ref<record>{leaf, false};
  }

  /// Removes the record and returns it; null if there is none.
  ref<record> erase(const key& unwanted) noexcept {
    if (find(unwanted) == nullptr) return {};  // a miss must not copy the path
    const record* taken = nullptr;
    const slot rest = remove(root_, 0, Index::hash(unwanted), unwanted, taken);
    if (rest.is_node()) {
      root_ = rest.child();
    } else if (rest.leaf() == nullptr) {
      root_ = nullptr;
    } else {
      root_ = node::make(bit_at(Index::hash(Index::key_of(*rest.leaf())), 0), 1, 1);
      root_->at(0) = rest;
    }
    return ref<record>{taken, false};
  }

  /// The k-th record of the iteration, k < size(), in O(32 log32 n). With a random k this is a uniform choice.
  [[nodiscard]] const record& nth(std::size_t k) const noexcept {
    MUSTER_INVARIANT(k < size(), "k is less than the size");
    const node* at = root_;
    for (std::size_t i = 0;;) {
      const slot& here = at->at(i);
      const std::size_t records = here.records();
      if (k >= records) {
        k -= records;
        ++i;
      } else if (here.is_node()) {
        at = here.child();
        i = 0;
      } else {
        return *here.leaf();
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
  [[nodiscard]] static const record* lookup(const node* at, const key& search_key) noexcept {
    if (at == nullptr) return nullptr;
    const auto hash = Index::hash(search_key);
    for (unsigned shift = 0;; shift += bits_per_level) {
      if (OnlyUnshared && !at->is_unshared()) return nullptr;
      if (shift >= hash_bits) return lookup_colliding<OnlyUnshared>(*at, search_key);
      const auto bit = bit_at(hash, shift);
      if ((at->bitmap() & bit) == 0) return nullptr;
      const slot here = at->at(at->position_of(bit));
      if (!here.is_node()) return matching<OnlyUnshared>(*here.leaf(), search_key);
      at = here.child();
    }
  }

  template <bool OnlyUnshared>
  [[nodiscard]] static const record* matching(const record& leaf, const key& search_key) noexcept {
    if (!(Index::key_of(leaf) == search_key)) return nullptr;
    return OnlyUnshared && !leaf.is_unshared() ? nullptr : &leaf;
  }

  template <bool OnlyUnshared>
  [[nodiscard]] static const record* lookup_colliding(const node& at, const key& search_key) noexcept {
    for (std::size_t i = 0, end = at.slots(); i != end; ++i) {
      const record& leaf = *at.at(i).leaf();
      if (Index::key_of(leaf) == search_key) return matching<OnlyUnshared>(leaf, search_key);
    }
    return nullptr;
  }

  /// Takes over the references to `at` and `leaf`. Sets `leaf` to the replaced record, or to null.
  [[nodiscard]] static node* insert(node* at, unsigned shift, std::uint64_t hash, const record*& leaf) noexcept {
    if (shift >= hash_bits) return insert_colliding(at, leaf);
    const auto bit = bit_at(hash, shift);
    const auto position = at->position_of(bit);
    if ((at->bitmap() & bit) == 0) return at->insert_at(position, bit, slot{std::exchange(leaf, nullptr)});

    at = at->unshare();
    const slot here = at->at(position);
    const auto before = here.records();
    if (here.is_node()) {
      at->replace(position, slot{insert(here.child(), shift + bits_per_level, hash, leaf)}, before);
    } else if (Index::key_of(*here.leaf()) == Index::key_of(*leaf)) {
      at->at(position) = slot{std::exchange(leaf, here.leaf())};
    } else {
      const auto other = Index::hash(Index::key_of(*here.leaf()));
      node* both = pair(shift + bits_per_level, here.leaf(), other, std::exchange(leaf, nullptr), hash);
      at->replace(position, slot{both}, before);
    }
    return at;
  }

  [[nodiscard]] static node* insert_colliding(node* at, const record*& leaf) noexcept {
    const key added = Index::key_of(*leaf);
    std::size_t position = 0;
    while (position != at->slots() && Index::key_of(*at->at(position).leaf()) < added) ++position;
    if (position != at->slots() && Index::key_of(*at->at(position).leaf()) == added) {
      at = at->unshare();
      const record* replaced = at->at(position).leaf();
      at->at(position) = slot{std::exchange(leaf, replaced)};
      return at;
    }
    return at->insert_at(position, 0, slot{std::exchange(leaf, nullptr)});
  }

  /// Creates a node for two records whose hashes are equal in the bits below `shift`.
  [[nodiscard]] static node* pair(unsigned shift, const record* left, std::uint64_t left_hash, const record* right,
                                  std::uint64_t right_hash) noexcept {
    if (shift >= hash_bits) {
      node* both = node::make(0, 2, 2);
      if (Index::key_of(*right) < Index::key_of(*left)) std::swap(left, right);
      both->at(0) = slot{left};
      both->at(1) = slot{right};
      return both;
    }
    const auto left_bit = bit_at(left_hash, shift);
    const auto right_bit = bit_at(right_hash, shift);
    if (left_bit == right_bit) {
      node* inner = node::make(left_bit, 1, 2);
      inner->at(0) = slot{pair(shift + bits_per_level, left, left_hash, right, right_hash)};
      return inner;
    }
    node* both = node::make(left_bit | right_bit, 2, 2);
    both->at(left_bit < right_bit ? 0 : 1) = slot{left};
    both->at(left_bit < right_bit ? 1 : 0) = slot{right};
    return both;
  }

  /// Removes `unwanted` from `at`, which must contain it, and takes over the reference to `at`. Returns the remainder
  /// of `at`: a node, a single record, or an empty slot. A single record is returned without its node, to keep the
  /// canonical form.
  [[nodiscard]] static slot remove(node* at, unsigned shift, std::uint64_t hash, const key& unwanted,
                                   const record*& taken) noexcept {
    const std::uint32_t bit = shift < hash_bits ? bit_at(hash, shift) : 0;
    std::size_t position = 0;
    if (bit != 0) {
      position = at->position_of(bit);
    } else {
      while (!(Index::key_of(*at->at(position).leaf()) == unwanted)) ++position;
    }
    if (at->at(position).is_node()) {
      at = at->unshare();
      const slot here = at->at(position);
      const auto before = here.records();
      at->replace(position, remove(here.child(), shift + bits_per_level, hash, unwanted, taken), before);
    } else {
      at = at->remove_at(position, bit, taken);
    }
    if (at->records() > 1) return slot{at};
    const slot rest = at->records() == 1 ? at->at(0) : slot{};
    at->deallocate();
    return rest;
  }

  node* root_{nullptr};
};

/// Visits the records in the order of their hashes. It holds no reference, so the map must not be changed or destroyed
/// while the iterator is in use.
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
    return *path_[depth_ - 1].at->at(path_[depth_ - 1].position).leaf();
  }
  [[nodiscard]] pointer operator->() const noexcept { return &**this; }
  iterator& operator++() noexcept {
    ++path_[depth_ - 1].position;
    settle();
    return *this;
  }
  void operator++(int) noexcept { ++*this; }
  [[nodiscard]] friend bool operator==(const iterator& at, std::default_sentinel_t) noexcept { return at.depth_ == 0; }

 private:
  friend class persistent_map;

  struct step {
    const node* at;
    std::size_t position;
  };

  explicit iterator(const node* root) noexcept {
    if (root == nullptr) return;
    path_[depth_++] = {root, 0};
    settle();
  }

  /// Advances to the next record, unless the current slot already holds a record.
  void settle() noexcept {
    while (depth_ != 0) {
      const step here = path_[depth_ - 1];
      if (here.position == here.at->slots()) {
        if (--depth_ != 0) ++path_[depth_ - 1].position;
      } else if (here.at->at(here.position).is_node()) {
        path_[depth_++] = {here.at->at(here.position).child(), 0};
      } else {
        return;
      }
    }
  }

  std::array<step, levels_max> path_{};
  std::size_t depth_{0};
};

}  // namespace muster::catalog
