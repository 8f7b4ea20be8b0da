#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace muster::grid::catalog {

/// A hash function that needs one 128-bit multiplication per eight bytes. It is not randomized. So the catalog's maps
/// iterate in the same order in every process, which keeps simulations reproducible. Collisions make the maps slower,
/// but not wrong. Use `seed` to hash several strings together: `hash_bytes(name, hash_bytes(category))`.
[[nodiscard]] inline std::uint64_t hash_bytes(std::string_view text, std::uint64_t seed = 0) noexcept {
  constexpr std::uint64_t odd_a = 0x9e3779b97f4a7c15U;
  constexpr std::uint64_t odd_b = 0xd1b54a32d192ed03U;
  const auto fold = [](std::uint64_t left, std::uint64_t right) noexcept {
    __extension__ using wide = unsigned __int128;
    const wide product = static_cast<wide>(left) * right;
    return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64U);
  };

  std::uint64_t hash = seed ^ (odd_a + text.size() * odd_b);
  const char* cursor = text.data();
  std::size_t remaining = text.size();
  for (; remaining >= 8; cursor += 8, remaining -= 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, cursor, 8);
    hash = fold(hash ^ word, odd_a) ^ odd_b;
  }
  std::uint64_t tail = 0;
  if (remaining != 0) std::memcpy(&tail, cursor, remaining);
  hash = fold(hash ^ tail, odd_b);
  return fold(hash ^ odd_a, odd_a);
}

}  // namespace muster::grid::catalog
