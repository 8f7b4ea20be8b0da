#pragma once

#include <cstddef>
#include <vector>

namespace muster {

/// Reserves room for one more element. A full vector grows by a quarter instead of doubling, which saves memory in
/// tables that grow slowly.
template <typename Element>
void reserve_one_more(std::vector<Element>& elements) {
  constexpr std::size_t growth_divisor = 4;
  constexpr std::size_t growth_min = 4;
  if (elements.size() == elements.capacity()) {
    elements.reserve(elements.size() + elements.size() / growth_divisor + growth_min);
  }
}

/// Empties the container and frees its memory, which `clear()` and `= {}` do not.
template <typename Container>
void clear_and_free(Container& elements) {
  Container{}.swap(elements);
}

}  // namespace muster
