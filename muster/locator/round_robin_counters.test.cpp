#include "muster/locator/round_robin_counters.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

namespace muster::locator {
namespace {

TEST(turn_counters, count_each_group_separately) {
  round_robin_counters turns;
  EXPECT_EQ(turns.next("a"), 0U);
  EXPECT_EQ(turns.next("b"), 0U);
  EXPECT_EQ(turns.next("a"), 1U);
  EXPECT_EQ(turns.next("a"), 2U);
  EXPECT_EQ(turns.next("b"), 1U);
  EXPECT_EQ(turns.next(""), 0U);
}

TEST(turn_counters, never_give_the_same_number_to_two_threads) {
  round_robin_counters turns;
  constexpr std::uint32_t each = 10'000;
  std::vector<std::vector<std::uint32_t>> taken(4);
  {
    std::vector<std::jthread> threads;
    for (auto& of_thread : taken) {
      threads.emplace_back([&turns, &of_thread] {
        for (std::uint32_t i = 0; i < each; ++i) of_thread.push_back(turns.next("group"));
      });
    }
  }
  std::vector<std::uint32_t> all;
  for (const auto& of_thread : taken) all.insert(all.end(), of_thread.begin(), of_thread.end());
  std::sort(all.begin(), all.end());
  for (std::uint32_t i = 0; i < all.size(); ++i) ASSERT_EQ(all[i], i);
}

TEST(turn_counters, keep_counting_when_there_are_more_groups_than_counters) {
  round_robin_counters turns;
  for (std::size_t i = 0; i < 4 * round_robin_counters::capacity; ++i) (void)turns.next("group " + std::to_string(i));
  const auto first = turns.next("one more");
  EXPECT_EQ(turns.next("one more"), first + 1);
  EXPECT_EQ(turns.next("group 0"), 1U) << "an early group keeps its own counter";
}

}  // namespace
}  // namespace muster::locator
