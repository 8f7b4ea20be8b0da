#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "muster/base/capacity.hpp"
#include "muster/base/invariant.hpp"

namespace muster::membership {

/// A hash index from 64-bit keys to the *slots* (row numbers) of a table. It stores no keys: the caller supplies a
/// slot's key. Each entry (*cell*) takes only four bytes, because a simulation holds the indexes of 10,000 cluster
/// members in one process. A cell holds the slot and eight bits of the key (the *tag*), which filter out most
/// mismatches.
///
/// Uses linear probing. Erasing moves later cells back, so there are no tombstones (Knuth, The Art of Computer
/// Programming, volume 3, section 6.4, algorithm R).
class slot_index {
 public:
  using slot = std::uint32_t;
  static constexpr slot none = 0xffffffffU;
  /// The exclusive upper limit on the row numbers that the index can store.
  static constexpr slot slots_max = 0x00ffffffU;

  /// Looks up `key`, and returns the first candidate slot for which `matches(slot)` is true, or `none`. The index
  /// stores only eight bits of each key, so `matches` must check that the slot's row is the wanted one.
  template <typename Matches>
  [[nodiscard]] slot find(std::uint64_t key, const Matches& matches) const {
    if (cells_.empty()) return none;
    const std::uint32_t tag = tag_of(key);
    for (std::size_t position = home(key); cells_[position] != none; position = next(position)) {
      if ((cells_[position] & tag_mask) == tag && matches(slot_of(cells_[position]))) return slot_of(cells_[position]);
    }
    return none;
  }

  /// Prefetches the memory that `find` will read. For batches of lookups.
  void prefetch(std::uint64_t key) const noexcept {
    if (!cells_.empty()) __builtin_prefetch(&cells_[home(key)]);
  }
  /// The first slot that `find` would pass to `matches`, or `none`.
  [[nodiscard]] slot first_candidate(std::uint64_t key) const noexcept {
    return find(key, [](slot) { return true; });
  }

  /// Adds a slot to the index. `key_of(slot)` must return the key of that slot and of every indexed slot.
  template <typename KeyOf>
  void insert(slot index, const KeyOf& key_of) {
    MUSTER_INVARIANT(index < slots_max, "a cell has 24 bits for the slot");
    if (4 * (used_ + 1) > 3 * cells_.size()) grow(key_of);
    place(index, key_of(index));
    ++used_;
  }

  template <typename KeyOf>
  void erase(slot index, const KeyOf& key_of) {
    std::size_t hole = home(key_of(index));
    while (slot_of(cells_[hole]) != index) {
      hole = next(hole);
    }
    for (std::size_t position = next(hole); cells_[position] != none; position = next(position)) {
      // Fill the gap that the erased entry has left with this entry, unless its first probe position (`home`) lies
      // between the gap and the entry.
      const std::size_t from_home = (position - home(key_of(slot_of(cells_[position])))) & mask();
      const std::size_t from_hole = (position - hole) & mask();
      if (from_home >= from_hole) {
        cells_[hole] = cells_[position];
        hole = position;
      }
    }
    cells_[hole] = none;
    --used_;
  }

  void clear() noexcept {
    clear_and_free(cells_);
    used_ = 0;
  }

 private:
  using cell = std::uint32_t;
  static constexpr cell tag_mask = 0xff000000U;

  /// Returns the eight bits of the key that a cell stores. They are the key's top bits, because the low bits already
  /// select the first probe position (`home`).
  [[nodiscard]] static cell tag_of(std::uint64_t key) noexcept { return static_cast<cell>(key >> 32U) & tag_mask; }
  [[nodiscard]] static slot slot_of(cell value) noexcept { return value & ~tag_mask; }
  [[nodiscard]] std::size_t mask() const noexcept { return cells_.size() - 1; }
  [[nodiscard]] std::size_t home(std::uint64_t key) const noexcept { return static_cast<std::size_t>(key) & mask(); }
  [[nodiscard]] std::size_t next(std::size_t position) const noexcept { return (position + 1) & mask(); }

  void place(slot index, std::uint64_t key) {
    std::size_t position = home(key);
    while (cells_[position] != none) {
      position = next(position);
    }
    cells_[position] = tag_of(key) | index;
  }

  template <typename KeyOf>
  void grow(const KeyOf& key_of) {
    const std::vector<cell> old_cells = std::exchange(cells_, {});
    cells_.assign(std::max<std::size_t>(8, 2 * old_cells.size()), none);
    for (const cell value : old_cells) {
      if (value != none) place(slot_of(value), key_of(slot_of(value)));
    }
  }

  std::vector<cell> cells_;  // the size is zero or a power of two
  std::size_t used_{0};
};

}  // namespace muster::membership
