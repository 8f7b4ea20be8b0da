#include "muster/os/turn_schedule.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace muster::os {
namespace {

using slot = turn_schedule::slot;

struct numbered_turn final : runnable {
  numbered_turn(turn_kind kind, int turn_number) : runnable{kind}, number{turn_number} {}
  void run() noexcept override {}
  const int number;
};

/// A schedule that counts `threads` threads, although none is started. Each turn gets a number that identifies it.
struct schedule_fixture {
  schedule_fixture(std::size_t shared_slots, std::size_t blocking_slots, int threads)
      : schedule{shared_slots, blocking_slots} {
    for (int i = 0; i < threads; ++i) schedule.add_thread();
  }
  void push(turn_kind kind, int number) { schedule.push(turns.emplace_back(kind, number)); }
  /// Starts the next turn and returns its `number`, or 0 if no turn can start.
  int start_turn() {
    const auto* const next = static_cast<numbered_turn*>(schedule.start_turn(last_slot));
    return next == nullptr ? 0 : next->number;
  }

  turn_schedule schedule;
  std::deque<numbered_turn> turns;
  slot last_slot{slot::none};
};

TEST(turn_schedule, starts_system_turns_first_and_other_turns_in_order) {
  schedule_fixture pool{/*shared_slots=*/3, /*blocking_slots=*/1, /*threads=*/4};
  pool.push(turn_kind::plain, 1);
  pool.push(turn_kind::brief, 2);
  pool.push(turn_kind::system, 3);
  pool.push(turn_kind::plain, 4);
  EXPECT_EQ(pool.schedule.startable(), 4U);
  EXPECT_EQ(
      (std::vector{pool.start_turn(), pool.start_turn(), pool.start_turn(), pool.start_turn(), pool.start_turn()}),
      (std::vector{3, 1, 2, 4, 0}));
}

TEST(turn_schedule, always_keeps_a_thread_free_for_system_turns) {
  schedule_fixture pool{/*shared_slots=*/2, /*blocking_slots=*/5, /*threads=*/3};
  for (int i = 1; i <= 5; ++i) {
    pool.push(turn_kind::plain, i);
    pool.push(turn_kind::blocking, 10 + i);
  }
  EXPECT_EQ((std::vector{pool.start_turn(), pool.start_turn(), pool.start_turn()}), (std::vector{11, 12, 0}));
  EXPECT_TRUE(pool.schedule.lacks_threads());
  pool.push(turn_kind::system, 20);
  EXPECT_EQ(pool.start_turn(), 20);
  EXPECT_EQ(pool.last_slot, slot::system);
}

TEST(turn_schedule, wants_one_thread_per_slot_and_one_more) {
  schedule_fixture pool{/*shared_slots=*/2, /*blocking_slots=*/3, /*threads=*/0};
  int threads = 0;
  for (int i = 1; i <= 10; ++i) {
    pool.push(turn_kind::plain, i);
    pool.push(turn_kind::blocking, i);
  }
  for (; pool.schedule.lacks_threads(); ++threads) {
    pool.schedule.add_thread();
    while (pool.start_turn() != 0) {
    }
  }
  EXPECT_EQ(threads, 2 + 3 + 1);
  EXPECT_FALSE(pool.schedule.has_spare_threads());
  EXPECT_TRUE(pool.schedule.lacks_slots());
}

TEST(turn_schedule, starts_a_user_turn_despite_endless_system_turns) {
  schedule_fixture pool{/*shared_slots=*/1, /*blocking_slots=*/1, /*threads=*/2};
  pool.push(turn_kind::plain, 1);
  int system_turns = 0;
  for (pool.push(turn_kind::system, 2); pool.start_turn() == 2; ++system_turns) {
    pool.schedule.finish_turn(pool.last_slot);
    pool.push(turn_kind::system, 2);
  }
  EXPECT_EQ(pool.last_slot, slot::shared);
  EXPECT_EQ(system_turns, 8);
}

TEST(turn_schedule, starts_one_extra_turn_when_a_running_turn_lends_its_slot_and_none_when_the_lender_ends) {
  schedule_fixture pool{/*shared_slots=*/1, /*blocking_slots=*/1, /*threads=*/3};
  for (int i = 1; i <= 4; ++i) pool.push(turn_kind::plain, i);
  EXPECT_EQ(pool.start_turn(), 1);
  EXPECT_EQ(pool.start_turn(), 0);
  EXPECT_TRUE(pool.schedule.lacks_slots());
  pool.schedule.lend();
  EXPECT_EQ(pool.start_turn(), 2);
  pool.schedule.finish_turn(slot::lent);
  EXPECT_EQ(pool.start_turn(), 0);
  pool.schedule.finish_turn(slot::shared);
  EXPECT_EQ(pool.start_turn(), 3);
}

TEST(turn_schedule, does_not_count_the_system_thread_as_spare_while_others_are_blocked) {
  schedule_fixture pool{/*shared_slots=*/1, /*blocking_slots=*/1, /*threads=*/4};
  pool.push(turn_kind::blocking, 1);
  pool.push(turn_kind::plain, 2);
  pool.push(turn_kind::plain, 3);
  EXPECT_TRUE(pool.schedule.has_spare_threads());
  EXPECT_EQ((std::vector{pool.start_turn(), pool.start_turn()}), (std::vector{1, 2}));
  pool.schedule.lend();
  EXPECT_EQ(pool.start_turn(), 3);
  EXPECT_FALSE(pool.schedule.has_spare_threads());
  pool.schedule.finish_turn(slot::lent);
  pool.schedule.finish_turn(slot::blocking);
  EXPECT_TRUE(pool.schedule.has_spare_threads());
}

TEST(turn_schedule, push_next_queues_a_turn_at_the_front_only_if_the_turn_can_start) {
  schedule_fixture pool{/*shared_slots=*/1, /*blocking_slots=*/1, /*threads=*/2};
  pool.push(turn_kind::plain, 1);
  numbered_turn successor{turn_kind::plain, 2};
  pool.schedule.push_next(successor);
  EXPECT_EQ(pool.start_turn(), 2);
  numbered_turn late_successor{turn_kind::plain, 3};
  pool.schedule.push_next(late_successor);
  pool.schedule.finish_turn(slot::shared);
  EXPECT_EQ(pool.start_turn(), 1);
}

}  // namespace
}  // namespace muster::os
