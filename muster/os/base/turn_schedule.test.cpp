#include "muster/os/base/turn_schedule.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace muster::os {
namespace {

using slot = turn_schedule::slot;

struct numbered_turn final : runnable {
  numbered_turn(turn_kind kind, int is) : runnable{kind}, number{is} {}
  void run() noexcept override {}
  const int number;
};

/// A schedule with its threads, and turns that have numbers.
struct scheduled {
  scheduled(std::size_t shared, std::size_t blocking, int threads) : schedule{shared, blocking} {
    for (int i = 0; i < threads; ++i) schedule.add_thread();
  }
  void push(turn_kind kind, int number) { schedule.push(turns.emplace_back(kind, number)); }
  /// The number of the turn that starts next, or 0 for none.
  int begin() {
    const auto* const next = static_cast<numbered_turn*>(schedule.begin(at));
    return next == nullptr ? 0 : next->number;
  }

  turn_schedule schedule;
  std::deque<numbered_turn> turns;
  slot at{slot::none};
};

TEST(turn_schedule, starts_system_turns_first_and_other_turns_in_order) {
  scheduled s{3, 1, 4};
  s.push(turn_kind::plain, 1);
  s.push(turn_kind::brief, 2);
  s.push(turn_kind::system, 3);
  s.push(turn_kind::plain, 4);
  EXPECT_EQ(s.schedule.startable(), 4U);
  EXPECT_EQ((std::vector{s.begin(), s.begin(), s.begin(), s.begin(), s.begin()}), (std::vector{3, 1, 2, 4, 0}));
}

TEST(turn_schedule, always_keeps_a_thread_free_for_system_turns) {
  scheduled s{2, 5, 3};
  for (int i = 1; i <= 5; ++i) {
    s.push(turn_kind::plain, i);
    s.push(turn_kind::blocking, 10 + i);
  }
  EXPECT_EQ((std::vector{s.begin(), s.begin(), s.begin()}), (std::vector{11, 12, 0}));
  EXPECT_TRUE(s.schedule.lacks_threads());
  s.push(turn_kind::system, 20);
  EXPECT_EQ(s.begin(), 20);
  EXPECT_EQ(s.at, slot::system);
}

TEST(turn_schedule, wants_one_thread_per_slot_and_one_more) {
  scheduled s{2, 3, 0};
  int threads = 0;
  for (int i = 1; i <= 10; ++i) {
    s.push(turn_kind::plain, i);
    s.push(turn_kind::blocking, i);
  }
  for (; s.schedule.lacks_threads(); ++threads) {
    s.schedule.add_thread();
    while (s.begin() != 0) {
    }
  }
  EXPECT_EQ(threads, 2 + 3 + 1);
  EXPECT_FALSE(s.schedule.has_spare_threads());
  EXPECT_TRUE(s.schedule.lacks_slots());
}

TEST(turn_schedule, starts_a_user_turn_despite_endless_system_turns) {
  scheduled s{1, 1, 2};
  s.push(turn_kind::plain, 1);
  int before = 0;
  for (s.push(turn_kind::system, 2); s.begin() == 2; ++before) {
    s.schedule.end(s.at);
    s.push(turn_kind::system, 2);
  }
  EXPECT_EQ(s.at, slot::shared);
  EXPECT_EQ(before, 8);
}

TEST(turn_schedule, starts_one_extra_turn_when_a_running_turn_lends_its_slot_and_none_when_the_lender_ends) {
  scheduled s{1, 1, 3};
  for (int i = 1; i <= 4; ++i) s.push(turn_kind::plain, i);
  EXPECT_EQ(s.begin(), 1);
  EXPECT_EQ(s.begin(), 0);
  EXPECT_TRUE(s.schedule.lacks_slots());
  s.schedule.lend();
  EXPECT_EQ(s.begin(), 2);
  s.schedule.end(slot::lent);
  EXPECT_EQ(s.begin(), 0);
  s.schedule.end(slot::shared);
  EXPECT_EQ(s.begin(), 3);
}

TEST(turn_schedule, does_not_count_the_system_thread_as_spare_while_others_are_blocked) {
  scheduled s{1, 1, 4};
  s.push(turn_kind::blocking, 1);
  s.push(turn_kind::plain, 2);
  s.push(turn_kind::plain, 3);
  EXPECT_TRUE(s.schedule.has_spare_threads());
  EXPECT_EQ((std::vector{s.begin(), s.begin()}), (std::vector{1, 2}));
  s.schedule.lend();
  EXPECT_EQ(s.begin(), 3);
  EXPECT_FALSE(s.schedule.has_spare_threads());
  s.schedule.end(slot::lent);
  s.schedule.end(slot::blocking);
  EXPECT_TRUE(s.schedule.has_spare_threads());
}

TEST(turn_schedule, push_next_queues_a_turn_at_the_front_only_if_the_turn_can_start) {
  scheduled s{1, 1, 2};
  s.push(turn_kind::plain, 1);
  numbered_turn follows{turn_kind::plain, 2};
  s.schedule.push_next(follows);
  EXPECT_EQ(s.begin(), 2);
  numbered_turn comes_too_late{turn_kind::plain, 3};
  s.schedule.push_next(comes_too_late);
  s.schedule.end(slot::shared);
  EXPECT_EQ(s.begin(), 1);
}

}  // namespace
}  // namespace muster::os
