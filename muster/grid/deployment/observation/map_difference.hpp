#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/grid/catalog/persistent_map.hpp"

namespace muster::grid::deployment::observation {
namespace detail {

template <typename Record, typename Visitor>
void for_each_leaf(catalog::trie_slot<Record> slot, const Visitor& visit) {
  if (slot.is_node()) {
    for (std::size_t i = 0; i != slot.child()->slots(); ++i) for_each_leaf(slot.child()->at(i), visit);
  } else if (slot.leaf() != nullptr) {
    visit(*slot.leaf());
  }
}

/// Visits the records below `node`, but skips the branches that `node` shares with `other`. Either node may be null.
template <typename Record, typename Visitor>
void for_each_unshared(const catalog::trie_node<Record>* node, const catalog::trie_node<Record>* other,
                       const Visitor& visit) {
  if (node == nullptr || node == other) return;
  std::uint32_t bits = node->bitmap();
  for (std::size_t i = 0; i != node->slots(); ++i) {
    // Slot i belongs to the i-th set bit of the bitmap. In a node that holds keys with equal hashes, the bitmap is 0.
    const std::uint32_t bit = bits & (~bits + 1);  // the lowest set bit, or 0
    bits &= ~bit;
    const auto slot = node->at(i);
    const bool has_other_slot = other != nullptr && (other->bitmap() & bit) != 0;
    const auto other_slot = has_other_slot ? other->at(other->position_of(bit)) : catalog::trie_slot<Record>{};
    if (slot.is_node() && other_slot.is_node()) {
      for_each_unshared<Record>(slot.child(), other_slot.child(), visit);
    } else if (slot.is_node() || other_slot.is_node() || slot.leaf() != other_slot.leaf()) {
      for_each_leaf(slot, visit);
    }
  }
}

}  // namespace detail

/// Calls `visit(old_record, new_record)` for each key that was added, removed or replaced. A missing record is null.
/// Records are compared by address, not by content. Removed keys come first. If one map is a changed copy of the other,
/// the cost is O(log n) for each change.
template <typename Index, typename Visitor>
void for_each_difference(const catalog::persistent_map<Index>& before, const catalog::persistent_map<Index>& after,
                         const Visitor& visit) {
  using record = typename Index::record;
  detail::for_each_unshared(before.root(), after.root(), [&](const record& old_record) {
    const record* new_record = after.find(Index::key_of(old_record));
    if (new_record == nullptr) visit(&old_record, new_record);
  });
  detail::for_each_unshared(after.root(), before.root(), [&](const record& new_record) {
    const record* old_record = before.find(Index::key_of(new_record));
    if (old_record != &new_record) visit(old_record, &new_record);
  });
}

/// Calls `visit(id, record)` for each changed key. The record is null if it was removed.
template <typename Map, typename Visit>
void for_each_changed(const Map& before, const Map& after, const Visit& visit) {
  for_each_difference(before, after, [&](const auto* old_record, const auto* record) {
    visit((record != nullptr ? record : old_record)->id(), record);
  });
}

}  // namespace muster::grid::deployment::observation
