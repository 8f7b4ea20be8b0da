#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>

#include <boost/smart_ptr/intrusive_ptr.hpp>

namespace muster::grid::catalog {

template <typename Record>
class trie_node;

/// A slot of a trie node. It points to a record or to a child node; the lowest bit of the pointer is set for a child
/// node. Records and nodes are reference-counted, but copying or destroying a slot changes no count. Instead, the node
/// that contains the slot calls `retain` and `release`.
template <typename Record>
class trie_slot {
 public:
  trie_slot() noexcept = default;
  explicit trie_slot(const Record* leaf) noexcept : bits_{reinterpret_cast<std::uintptr_t>(leaf)} {}
  explicit trie_slot(trie_node<Record>* child) noexcept : bits_{reinterpret_cast<std::uintptr_t>(child) | 1U} {}

  [[nodiscard]] bool is_node() const noexcept { return (bits_ & 1U) != 0; }
  [[nodiscard]] const Record* leaf() const noexcept { return reinterpret_cast<const Record*>(bits_); }
  [[nodiscard]] trie_node<Record>* child() const noexcept {
    return reinterpret_cast<trie_node<Record>*>(bits_ & ~std::uintptr_t{1});
  }
  [[nodiscard]] std::size_t records() const noexcept { return is_node() ? child()->records() : 1; }

  /// Prefetches the reference count, which is the first member of both records and nodes.
  void prefetch() const noexcept { __builtin_prefetch(reinterpret_cast<const void*>(bits_ & ~std::uintptr_t{1}), 1); }
  void retain() const noexcept {
    if (is_node()) {
      child()->retain();
    } else {
      intrusive_ptr_add_ref(leaf());
    }
  }
  void release() const noexcept {
    if (is_node()) {
      child()->release();
    } else {
      intrusive_ptr_release(leaf());
    }
  }

 private:
  std::uintptr_t bits_{0};
};

/// A node of the trie in `persistent_map`: one heap block with a header of 16 bytes, followed by the slots.
///
/// A node has one slot for each set bit of its bitmap, in the order of the bits. The exception is a *collision node*:
/// its bitmap is 0, and it holds records with equal hashes, sorted by key. `unshare`, `insert_at` and `remove_at` take
/// over the caller's reference and return one to the changed node, which is a copy if the original was shared or full.
template <typename Record>
class trie_node {
 public:
  using slot = trie_slot<Record>;

  /// Creates a node with `slots` empty slots and one reference. If memory runs out, the process terminates, because a
  /// half-applied change would be worse.
  [[nodiscard]] static trie_node* make(std::uint32_t bitmap, std::size_t slots, std::size_t records) noexcept {
    // glibc's allocator gives blocks of 16 * n + 8 usable bytes, which fit the header and an odd number of slots. So
    // rounding the capacity up to an odd number costs no memory.
    const auto capacity = static_cast<std::uint32_t>(slots | 1U);
    void* memory = ::operator new(sizeof(trie_node) + capacity * sizeof(slot));
    return new (memory) trie_node{bitmap, static_cast<std::uint32_t>(records), capacity};
  }

  [[nodiscard]] std::uint32_t bitmap() const noexcept { return bitmap_; }
  [[nodiscard]] std::size_t records() const noexcept { return records_; }
  [[nodiscard]] std::size_t slots() const noexcept {
    return bitmap_ != 0 ? static_cast<std::size_t>(std::popcount(bitmap_)) : records_;
  }
  [[nodiscard]] slot* begin() noexcept { return reinterpret_cast<slot*>(this + 1); }
  [[nodiscard]] const slot* begin() const noexcept { return reinterpret_cast<const slot*>(this + 1); }
  [[nodiscard]] auto& at(this auto& self, std::size_t position) noexcept { return self.begin()[position]; }
  [[nodiscard]] std::size_t position_of(std::uint32_t bit) const noexcept {
    return static_cast<std::size_t>(std::popcount(bitmap_ & (bit - 1)));
  }

  [[nodiscard]] bool is_unshared() const noexcept { return references_.load(std::memory_order_acquire) == 1; }
  void retain() const noexcept { references_.fetch_add(1, std::memory_order_relaxed); }
  void release() noexcept {
    if (!is_unshared() && references_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    prefetch_all();
    for (std::size_t i = 0, end = slots(); i != end; ++i) at(i).release();
    deallocate();
  }

  [[nodiscard]] trie_node* unshare() noexcept {
    return is_unshared() ? this : move_to(make(bitmap_, slots(), records_));
  }

  /// Inserts `added` at `position`, and takes over its reference. `bit` is 0 in a collision node.
  [[nodiscard]] trie_node* insert_at(std::size_t position, std::uint32_t bit, slot added) noexcept {
    const std::size_t slots_before = slots();
    trie_node* result = this;
    if (!is_unshared() || slots_before == capacity_) result = move_to(make(bitmap_, slots_before + 1, records_));
    std::memmove(static_cast<void*>(result->begin() + position + 1), result->begin() + position,
                 (slots_before - position) * sizeof(slot));
    result->at(position) = added;
    result->bitmap_ |= bit;
    result->records_ += static_cast<std::uint32_t>(added.records());
    return result;
  }

  /// Removes the record at `position`, and hands its reference to the caller in `removed`.
  [[nodiscard]] trie_node* remove_at(std::size_t position, std::uint32_t bit, const Record*& removed) noexcept {
    trie_node* result = unshare();
    const std::size_t slots_before = result->slots();
    removed = result->at(position).leaf();
    std::memmove(static_cast<void*>(result->begin() + position), result->begin() + position + 1,
                 (slots_before - position - 1) * sizeof(slot));
    result->bitmap_ &= ~bit;
    result->records_ -= 1;
    return result;
  }

  /// Overwrites the slot at `position`. `records_before` is the number of records under the old slot. The node must be
  /// unshared. No reference count changes.
  void replace(std::size_t position, slot replacement, std::size_t records_before) noexcept {
    at(position) = replacement;
    records_ = static_cast<std::uint32_t>(records_ - records_before + replacement.records());
  }

  /// Frees only the node. The references in its slots must have been moved or released.
  void deallocate() noexcept {
    this->~trie_node();
    ::operator delete(static_cast<void*>(this));
  }

 private:
  /// Prefetches the reference counts of all children, before they are changed. The children are rarely in the
  /// processor's cache, so without prefetching, the atomic operations would wait for one cache miss after another.
  void prefetch_all() const noexcept {
    for (std::size_t i = 0, end = slots(); i != end; ++i) at(i).prefetch();
  }

  trie_node(std::uint32_t bitmap, std::uint32_t records, std::uint32_t capacity) noexcept
      : bitmap_{bitmap}, records_{records}, capacity_{capacity} {}
  ~trie_node() = default;

  /// Copies this node's slots to `target`, which must have room, and releases the caller's reference to this node.
  trie_node* move_to(trie_node* target) noexcept {
    const std::size_t count = slots();
    std::memcpy(static_cast<void*>(target->begin()), begin(), count * sizeof(slot));
    if (is_unshared()) {
      deallocate();
    } else {
      prefetch_all();
      for (std::size_t i = 0; i != count; ++i) target->at(i).retain();
      release();
    }
    return target;
  }

  mutable std::atomic<std::uint32_t> references_{1};
  std::uint32_t bitmap_;
  std::uint32_t records_;  // the number of records in this node and below it
  std::uint32_t capacity_;
};

}  // namespace muster::grid::catalog
