#include "muster/grid/services/agents/arrival_wait.hpp"

#include <gtest/gtest.h>

namespace muster::grid::services::agents {
namespace {

instant at_second(int count) { return instant{} + std::chrono::seconds{count}; }

TEST(an_arrival_wait, lasts_longer_while_an_expected_agent_is_late) {
  arrival_wait wait{at_second(10), {"early", "late"}};
  wait.handle_arrival("early", at_second(1));
  EXPECT_EQ(wait.end(), at_second(15));
  wait.handle_arrival("late", at_second(2));
  EXPECT_EQ(wait.end(), at_second(12));
}

TEST(an_arrival_wait, ends_although_agents_keep_arriving) {
  arrival_wait wait{at_second(0), /*expected=*/{}};
  wait.handle_arrival("first", at_second(1));
  EXPECT_EQ(wait.end(), at_second(3));
  wait.handle_arrival("last", at_second(14));
  EXPECT_EQ(wait.end(), at_second(15));
}

}  // namespace
}  // namespace muster::grid::services::agents
