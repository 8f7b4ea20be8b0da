#include "muster/os/pool/turn_schedule.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace muster::os {
namespace {

using role = turn_schedule::role;
using search_state = turn_schedule::search_state;

struct numbered_turn final : runnable {
  numbered_turn(turn_kind kind, int turn_number) : runnable{kind}, number{turn_number} {}
  void run() noexcept override {}
  const int number;
};

/// A schedule that counts `threads` threads, although none is started. Each turn gets a number that identifies it.
struct schedule_fixture {
  schedule_fixture(std::size_t workers, std::size_t blocking_max, int threads) : schedule{workers, blocking_max} {
    for (int i = 0; i < threads; ++i) schedule.add_thread();
  }
  void push(turn_kind kind, int number) { schedule.push(turns.emplace_back(kind, number)); }
  /// Starts the next turn and returns its `number`, or 0 if no turn can start.
  int start_turn() {
    const auto [thread_role, next] = schedule.start();
    last_role = thread_role;
    return next == nullptr ? 0 : static_cast<numbered_turn*>(next)->number;
  }

  turn_schedule schedule;
  std::deque<numbered_turn> turns;
  role last_role{role::none};
};

TEST(turn_schedule, starts_system_turns_first_and_other_turns_in_order) {
  schedule_fixture pool{/*workers=*/3, /*blocking_max=*/1, /*threads=*/4};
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
  schedule_fixture pool{/*workers=*/2, /*blocking_max=*/5, /*threads=*/3};
  for (int i = 1; i <= 5; ++i) {
    pool.push(turn_kind::plain, i);
    pool.push(turn_kind::blocking, 10 + i);
  }
  EXPECT_EQ((std::vector{pool.start_turn(), pool.start_turn(), pool.start_turn()}), (std::vector{11, 12, 0}));
  EXPECT_TRUE(pool.schedule.lacks_threads());
  pool.push(turn_kind::system, 20);
  EXPECT_EQ(pool.start_turn(), 20);
  EXPECT_EQ(pool.last_role, role::system);
}

TEST(turn_schedule, wants_one_thread_per_worker_and_one_more) {
  schedule_fixture pool{/*workers=*/2, /*blocking_max=*/3, /*threads=*/0};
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
  EXPECT_TRUE(pool.schedule.lacks_workers());
}

TEST(turn_schedule, starts_a_user_turn_despite_endless_system_turns) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/2};
  pool.push(turn_kind::plain, 1);
  int system_turns = 0;
  for (pool.push(turn_kind::system, 2); pool.start_turn() == 2; ++system_turns) {
    pool.schedule.finish(pool.last_role);
    pool.push(turn_kind::system, 2);
  }
  EXPECT_EQ(pool.last_role, role::worker);
  EXPECT_EQ(system_turns, 8);
}

TEST(turn_schedule, starts_one_extra_turn_when_a_thread_is_detached_and_none_when_that_thread_finishes) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/3};
  for (int i = 1; i <= 4; ++i) pool.push(turn_kind::plain, i);
  EXPECT_EQ(pool.start_turn(), 1);
  EXPECT_EQ(pool.start_turn(), 0);
  EXPECT_TRUE(pool.schedule.lacks_workers());
  pool.schedule.detach();
  EXPECT_EQ(pool.start_turn(), 2);
  pool.schedule.finish(role::detached);
  EXPECT_EQ(pool.start_turn(), 0);
  pool.schedule.finish(role::worker);
  EXPECT_EQ(pool.start_turn(), 3);
}

TEST(turn_schedule, does_not_count_the_system_thread_as_spare_while_others_are_blocked) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/4};
  pool.push(turn_kind::blocking, 1);
  pool.push(turn_kind::plain, 2);
  pool.push(turn_kind::plain, 3);
  EXPECT_TRUE(pool.schedule.has_spare_threads());
  EXPECT_EQ((std::vector{pool.start_turn(), pool.start_turn()}), (std::vector{1, 2}));
  pool.schedule.detach();
  EXPECT_EQ(pool.start_turn(), 3);
  EXPECT_FALSE(pool.schedule.has_spare_threads());
  pool.schedule.finish(role::detached);
  pool.schedule.finish(role::blocking);
  EXPECT_TRUE(pool.schedule.has_spare_threads());
}

TEST(turn_schedule, push_next_queues_a_turn_at_the_front_only_if_the_turn_can_start) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/2};
  pool.push(turn_kind::plain, 1);
  numbered_turn next{turn_kind::plain, 2};
  pool.schedule.push_next(next);
  EXPECT_EQ(pool.start_turn(), 2);
  numbered_turn late_next{turn_kind::plain, 3};
  pool.schedule.push_next(late_next);
  pool.schedule.finish(role::worker);
  EXPECT_EQ(pool.start_turn(), 1);
}

TEST(turn_schedule, lets_one_thread_search_after_the_queued_turns) {
  schedule_fixture pool{/*workers=*/3, /*blocking_max=*/1, /*threads=*/4};
  pool.schedule.set_search(search_state::requested);
  pool.push(turn_kind::plain, 1);
  EXPECT_EQ(pool.schedule.startable(), 2U);
  EXPECT_EQ((std::vector{pool.start_turn(), pool.start_turn()}), (std::vector{1, 0}));
  EXPECT_EQ(pool.last_role, role::worker);
  EXPECT_EQ(pool.schedule.search(), search_state::running);
  EXPECT_EQ(pool.schedule.startable(), 0U);
}

TEST(turn_schedule, lacks_workers_if_none_is_idle_for_a_search) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/2};
  pool.push(turn_kind::plain, 1);
  EXPECT_EQ(pool.start_turn(), 1);
  EXPECT_FALSE(pool.schedule.lacks_workers());
  pool.schedule.set_search(search_state::requested);
  EXPECT_TRUE(pool.schedule.lacks_workers());
}

TEST(turn_schedule, gives_a_busy_worker_system_turns_and_others_alternately) {
  schedule_fixture pool{/*workers=*/1, /*blocking_max=*/1, /*threads=*/2};
  for (const int number : {1, 2, 3}) pool.push(turn_kind::system, number);
  pool.push(turn_kind::plain, 4);
  pool.push(turn_kind::blocking, 5);
  std::vector<int> taken;
  while (auto* const turn = pool.schedule.take_for_worker()) taken.push_back(static_cast<numbered_turn*>(turn)->number);
  EXPECT_EQ(taken, (std::vector{1, 4, 2, 3}));
}

}  // namespace
}  // namespace muster::os
