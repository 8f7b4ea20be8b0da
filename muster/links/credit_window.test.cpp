#include "muster/links/credit_window.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace muster::links {
namespace {

/// Sends while there is room, and returns the marks.
std::vector<progress> fill(credit_window& follower, std::size_t size_bytes) {
  std::vector<progress> marks;
  while (follower.has_room()) {
    if (const auto mark = follower.handle_sent(size_bytes)) marks.push_back(*mark);
  }
  return marks;
}

TEST(credit_window, has_room_again_when_a_mark_comes_back) {
  credit_window follower{1};
  const auto marks = fill(follower, 8);
  EXPECT_TRUE(follower.has_credit()) << "another thread may have seen the room too";
  follower.handle_credit(marks.back());
  EXPECT_TRUE(follower.has_room());
  EXPECT_LE(fill(follower, 8).back().count - marks.back().count, credit_window::count_max);
}

TEST(credit_window, counts_bytes_too) {
  credit_window follower{1};
  EXPECT_EQ(fill(follower, credit_window::bytes_max / 4).back().count, 4U);
}

TEST(credit_window, keeps_within_the_capacity_of_the_mailbox) {
  credit_window follower{1};
  progress credit = *follower.handle_sent(8);
  credit.capacity = 4;
  follower.handle_credit(credit);
  EXPECT_EQ(fill(follower, 8).back().count, 5U);
}

TEST(credit_window, does_not_take_credit_from_a_sender_that_has_seen_room_before_the_window_shrank) {
  credit_window follower{1};
  progress credit = *follower.handle_sent(8);
  for (int i = 0; i < 300; ++i) (void)follower.handle_sent(8);
  ASSERT_TRUE(follower.has_room());
  credit.capacity = 10;
  follower.handle_credit(credit);
  EXPECT_TRUE(follower.has_credit());
}

TEST(credit_window, ignores_the_credit_of_an_earlier_window) {
  credit_window earlier{1};
  credit_window follower{2};
  (void)fill(follower, 8);
  follower.handle_credit(fill(earlier, 8).back());
  EXPECT_FALSE(follower.has_room());
}

TEST(credit_window, repeats_its_mark_so_that_lost_credit_does_not_stop_it_for_good) {
  credit_window follower{1};
  (void)fill(follower, 8);
  const instant start{std::chrono::hours{1}};
  EXPECT_FALSE(follower.handle_waiting(start));
  const auto repeated = follower.handle_waiting(start + std::chrono::seconds{1});
  ASSERT_TRUE(repeated);
  follower.handle_credit(*repeated);
  EXPECT_TRUE(follower.has_room());
}

TEST(credit_table, stays_bounded_and_keeps_the_actors_that_are_behind) {
  credit_table table;
  (void)fill(table.find_or_add("/slow"), 8);
  for (int i = 0; i < 40'000; ++i) (void)table.find_or_add("/" + std::to_string(i));
  EXPECT_EQ(table.find("/0"), nullptr);
  EXPECT_FALSE(table.find_or_add("/slow").has_room());
}

}  // namespace
}  // namespace muster::links
