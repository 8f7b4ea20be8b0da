#include "muster/grid/registry/deploy/change_queue.hpp"

#include <string>

#include <gtest/gtest.h>

namespace muster::grid::registry {
namespace {

TEST(change_queue, starts_a_change_that_reads_the_state_only_after_earlier_changes_have_finished) {
  change_queue queue;
  std::string started;
  // Each letter is a change. 'R' reads the state; the others are independent.
  for (const char name : std::string{"abRcR"}) {
    const auto kind = name == 'R' ? change_queue::kind::reads_state : change_queue::kind::independent;
    ASSERT_TRUE(queue.push(kind, [&started, name] { started += name; }));
  }
  for (const char* expected : {"ab", "ab", "abRc", "abRc", "abRcR"}) {
    EXPECT_EQ(started, expected);
    queue.finish();
  }
}

TEST(change_queue, is_bounded_and_continues_after_changes_that_finish_as_soon_as_they_start) {
  change_queue queue;
  std::size_t finished_count = 0;
  const auto finish_immediately = [&] {
    ++finished_count;
    queue.finish();
  };
  ASSERT_TRUE(queue.push(change_queue::kind::independent, [] {}));
  for (std::size_t count = 0; count < change_queue::waiting_max; ++count) {
    ASSERT_TRUE(queue.push(change_queue::kind::reads_state, finish_immediately));
  }
  EXPECT_FALSE(queue.push(change_queue::kind::reads_state, finish_immediately));
  queue.finish();
  EXPECT_EQ(finished_count, change_queue::waiting_max);
}

}  // namespace
}  // namespace muster::grid::registry
