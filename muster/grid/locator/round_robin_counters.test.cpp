#include "muster/grid/locator/round_robin_counters.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

namespace muster::locator {
namespace {

TEST(round_robin_counters, count_each_group_separately) {
  round_robin_counters counters;
  EXPECT_EQ(counters.next("a"), 0U);
  EXPECT_EQ(counters.next("b"), 0U);
  EXPECT_EQ(counters.next("a"), 1U);
  EXPECT_EQ(counters.next("a"), 2U);
  EXPECT_EQ(counters.next("b"), 1U);
  EXPECT_EQ(counters.next(""), 0U);
}

TEST(round_robin_counters, never_give_the_same_number_to_two_threads) {
  round_robin_counters counters;
  constexpr std::uint32_t turns_per_thread = 10'000;
  std::vector<std::vector<std::uint32_t>> turns_by_thread(4);
  {
    std::vector<std::jthread> threads;
    for (auto& turns : turns_by_thread) {
      threads.emplace_back([&counters, &turns] {
        for (std::uint32_t i = 0; i < turns_per_thread; ++i) turns.push_back(counters.next("group"));
      });
    }
  }
  std::vector<std::uint32_t> all_turns;
  for (const auto& turns : turns_by_thread) all_turns.insert(all_turns.end(), turns.begin(), turns.end());
  std::sort(all_turns.begin(), all_turns.end());
  for (std::uint32_t i = 0; i < all_turns.size(); ++i) ASSERT_EQ(all_turns[i], i);
}

TEST(round_robin_counters, keep_counting_when_there_are_more_groups_than_counters) {
  round_robin_counters counters;
  for (std::size_t i = 0; i < 4 * round_robin_counters::capacity; ++i) {
    (void)counters.next("group " + std::to_string(i));
  }
  const auto first = counters.next("one more");
  EXPECT_EQ(counters.next("one more"), first + 1);
  EXPECT_EQ(counters.next("group 0"), 1U) << "an early group keeps its own counter";
}

}  // namespace
}  // namespace muster::locator
