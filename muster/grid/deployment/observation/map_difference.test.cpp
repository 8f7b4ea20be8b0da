#include "muster/grid/deployment/observation/map_difference.hpp"

#include <set>
#include <utility>

#include <gtest/gtest.h>

#include "muster/base/prng.hpp"

namespace muster::grid::deployment::observation {
namespace {

struct numbered_record final : catalog::counted<numbered_record> {
  explicit numbered_record(std::uint64_t in_number) : number{in_number} {}
  std::uint64_t number;
};

/// Indexes records by their number. Numbers that differ by a multiple of `HashCount` have the same hash.
template <std::uint64_t HashCount>
struct by_number {
  using record = numbered_record;
  using key = std::uint64_t;
  static inline std::size_t lookups = 0;
  static key key_of(const numbered_record& entry) { return entry.number; }
  static std::uint64_t hash(key number) {
    ++lookups;
    return number % HashCount;
  }
};

TEST(map_difference, visits_each_differing_key_once_also_where_hashes_collide) {
  constexpr std::uint64_t key_count = 150;
  prng random{1};
  catalog::persistent_map<by_number</*HashCount=*/70>> after;
  for (int round = 0; round < 500; ++round) {
    const auto before = after;
    if (random.chance(1, 40)) after = {};
    for (auto steps = random.below(20); steps > 0; --steps) {
      after.set(new numbered_record{random.below(key_count)});
      after.erase(random.below(key_count));
    }
    std::multiset<std::pair<const numbered_record*, const numbered_record*>> expected;
    auto visited = expected;
    for (std::uint64_t key = 0; key < key_count; ++key) {
      if (before.find(key) != after.find(key)) expected.emplace(before.find(key), after.find(key));
    }
    for_each_difference(before, after, [&](const auto* left, const auto* right) { visited.emplace(left, right); });
    ASSERT_EQ(visited, expected) << "round " << round;
  }
}

TEST(map_difference, skips_the_shared_records) {
  using index = by_number</*HashCount=*/10'000>;
  catalog::persistent_map<index> before;
  for (std::uint64_t key = 0; key < 10'000; ++key) before.set(new numbered_record{key});
  auto after = before;
  after.set(new numbered_record{7});
  index::lookups = 0;
  for_each_difference(before, after, [](const auto*, const auto*) {});
  EXPECT_EQ(index::lookups, 2U);  // key 7 is looked up once in each map
}

}  // namespace
}  // namespace muster::grid::deployment::observation
