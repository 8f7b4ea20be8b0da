#include "muster/grid/locator/round_robin_counters.hpp"

#include <gtest/gtest.h>

#include <string>

namespace muster::grid::locator {
namespace {

TEST(round_robin_counters, give_each_group_a_slot_of_its_own) {
  round_robin_counters counters;
  const auto* first = counters.last_turn_of("a");
  ASSERT_NE(first, nullptr);
  EXPECT_NE(counters.last_turn_of("b"), first);
  EXPECT_EQ(counters.last_turn_of("a"), first);
}

TEST(round_robin_counters, share_no_slot_when_there_are_more_groups_than_slots) {
  round_robin_counters counters;
  const auto* early = counters.last_turn_of("early");
  for (std::size_t i = 0; i < 4 * round_robin_counters::capacity; ++i) {
    ASSERT_NE(counters.last_turn_of("group " + std::to_string(i)), early);
  }
  EXPECT_EQ(counters.last_turn_of("one more"), nullptr);
  EXPECT_EQ(counters.last_turn_of("early"), early);
}

}  // namespace
}  // namespace muster::grid::locator
