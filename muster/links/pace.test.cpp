#include "muster/links/pace.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace muster::links {
namespace {

/// Sends while there is room, and returns the marks.
std::vector<progress> fill(pace& follower, std::size_t size_bytes) {
  std::vector<progress> marks;
  while (follower.has_room()) {
    if (const auto mark = follower.handle_sent(size_bytes)) marks.push_back(*mark);
  }
  return marks;
}

TEST(pace, has_room_again_when_a_mark_comes_back) {
  pace follower{1};
  const auto marks = fill(follower, 8);
  EXPECT_TRUE(follower.has_credit()) << "another thread may have seen the room too";
  follower.handle_credit(marks.back());
  EXPECT_TRUE(follower.has_room());
  EXPECT_LE(fill(follower, 8).back().count - marks.back().count, pace::count_max);
}

TEST(pace, counts_bytes_too) {
  pace follower{1};
  EXPECT_EQ(fill(follower, pace::bytes_max / 4).back().count, 4U);
}

TEST(pace, keeps_within_the_capacity_of_the_mailbox) {
  pace follower{1};
  progress credit = *follower.handle_sent(8);
  credit.capacity = 4;
  follower.handle_credit(credit);
  EXPECT_EQ(fill(follower, 8).back().count, 5U);
}

TEST(pace, does_not_take_credit_from_a_sender_that_has_seen_room_before_the_window_shrank) {
  pace follower{1};
  progress credit = *follower.handle_sent(8);
  for (int i = 0; i < 300; ++i) (void)follower.handle_sent(8);
  ASSERT_TRUE(follower.has_room());
  credit.capacity = 10;
  follower.handle_credit(credit);
  EXPECT_TRUE(follower.has_credit());
}

TEST(pace, ignores_the_credit_of_an_earlier_pace) {
  pace earlier{1};
  pace follower{2};
  (void)fill(follower, 8);
  follower.handle_credit(fill(earlier, 8).back());
  EXPECT_FALSE(follower.has_room());
}

TEST(pace, repeats_its_mark_so_that_lost_credit_does_not_stop_it_for_good) {
  pace follower{1};
  (void)fill(follower, 8);
  const instant start{std::chrono::hours{1}};
  EXPECT_FALSE(follower.handle_waiting(start));
  const auto repeated = follower.handle_waiting(start + std::chrono::seconds{1});
  ASSERT_TRUE(repeated);
  follower.handle_credit(*repeated);
  EXPECT_TRUE(follower.has_room());
}

TEST(pace_table, stays_bounded_and_keeps_the_actors_that_are_behind) {
  pace_table table;
  (void)fill(table.find_or_add("/slow"), 8);
  for (int i = 0; i < 40'000; ++i) (void)table.find_or_add("/" + std::to_string(i));
  EXPECT_EQ(table.find("/0"), nullptr);
  EXPECT_FALSE(table.find_or_add("/slow").has_room());
}

}  // namespace
}  // namespace muster::links
