#include "muster/os/strand.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <thread>
#include <vector>

namespace muster::os {
namespace {

using namespace std::chrono_literals;

/// A timeout that no wait in these tests reaches, even on a busy machine.
constexpr auto test_timeout = 30s;

/// Occupies the strand until released, so that a test can queue functions while the strand is busy.
class strand_blocker {
 public:
  explicit strand_blocker(strand& worker) {
    std::promise<void> started;
    auto running = started.get_future();
    worker.post([this, &started] {
      started.set_value();
      released_.get_future().wait();
    });
    running.wait();
  }
  void release() { released_.set_value(); }

 private:
  std::promise<void> released_;
};

void wait_for_queued_functions(strand& worker) {
  std::promise<void> done;
  ASSERT_TRUE(worker.post([&done] { done.set_value(); }));
  ASSERT_EQ(done.get_future().wait_for(test_timeout), std::future_status::ready);
}

TEST(task, of_any_size_destroys_its_captures_exactly_once) {
  auto counter = std::make_shared<int>(0);
  {
    task small{[counter] { ++*counter; }};
    task large{[counter, padding = std::array<char, 200>{}] { *counter += 1 + padding[0]; }};
    task moved{std::move(large)};
    EXPECT_FALSE(large);  // NOLINT(bugprone-use-after-move): the moved-from state is under test
    small();
    moved();
    small = std::move(moved);
    small();
    EXPECT_EQ(counter.use_count(), 2);
  }
  EXPECT_EQ(*counter, 3);
  EXPECT_EQ(counter.use_count(), 1);
}

TEST(strand, runs_functions_in_the_order_they_were_posted) {
  strand worker{{.name = "order"}};
  std::vector<int> order;
  for (int i = 0; i < 10000; ++i) {
    ASSERT_TRUE(worker.post([&order, i] { order.push_back(i); }));
  }
  wait_for_queued_functions(worker);
  ASSERT_EQ(order.size(), 10000U);
  EXPECT_TRUE(std::is_sorted(order.begin(), order.end()));
}

TEST(strand, keeps_the_order_of_each_thread_when_several_threads_post) {
  strand worker{{.name = "posters"}};
  std::vector<std::vector<int>> sequences(4);
  {
    std::vector<std::jthread> posters;
    for (std::size_t poster = 0; poster < sequences.size(); ++poster) {
      posters.emplace_back([&worker, &sequences, poster] {
        for (int i = 0; i < 5000; ++i) {
          worker.post([&sequences, poster, i] { sequences[poster].push_back(i); });
        }
      });
    }
  }
  wait_for_queued_functions(worker);
  for (const auto& sequence : sequences) {
    ASSERT_EQ(sequence.size(), 5000U);
    EXPECT_TRUE(std::is_sorted(sequence.begin(), sequence.end()));
  }
}

TEST(strand, accepts_move_only_functions) {
  strand worker{{.name = "moved"}};
  std::promise<int> answer;
  auto future = answer.get_future();
  ASSERT_TRUE(worker.try_post(
      [reply = std::move(answer), owned = std::make_unique<int>(7)]() mutable { reply.set_value(*owned); }));
  ASSERT_EQ(future.wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(future.get(), 7);
}

// A *turn* is one round of the strand's loop: the due timers, then the queued functions, then the `at_turn_end` hook.
TEST(strand, runs_all_functions_posted_during_a_turn_in_the_next_turn) {
  int turns = 0;
  std::vector<int> turn_numbers;
  strand worker{{.name = "turns"}};
  worker.at_turn_end([&turns] { ++turns; });
  strand_blocker blocker{worker};
  for (int i = 0; i < 100; ++i) {
    worker.post([&] { turn_numbers.push_back(turns); });
  }
  blocker.release();
  wait_for_queued_functions(worker);
  ASSERT_EQ(turn_numbers.size(), 100U);
  EXPECT_EQ(turn_numbers.front(), 1);
  EXPECT_EQ(turn_numbers.back(), 1) << "all queued functions run in one turn";
}

TEST(strand, does_not_let_a_long_queue_delay_timers) {
  strand worker{{.name = "fair", .turn_tasks_max = 10}};
  int run_count = 0;
  int runs_before_timer = -1;
  strand_blocker blocker{worker};
  for (int i = 0; i < 100; ++i) {
    worker.post([&run_count] { ++run_count; });
  }
  worker.at(worker.now(), [&] { runs_before_timer = run_count; });
  blocker.release();
  wait_for_queued_functions(worker);
  EXPECT_EQ(run_count, 100);
  EXPECT_EQ(runs_before_timer, 0);
}

TEST(strand, refuses_input_when_its_queue_is_full_and_runs_the_accepted_functions) {
  strand worker{{.name = "full", .queue_max = 3}};
  int run_count = 0;
  strand_blocker blocker{worker};
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(worker.try_post([&run_count] { ++run_count; }));
  }
  const auto refused = worker.try_post([&run_count] { run_count += 1000; });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::limit_exceeded);
  EXPECT_EQ(refused.error().message, "3 requests are already waiting for 'full', which is the limit");
  EXPECT_TRUE(worker.post([&run_count] { ++run_count; })) << "post ignores queue_max";
  EXPECT_EQ(worker.current_usage().depth, 4U);
  EXPECT_EQ(worker.current_usage().peak_depth, 4U);
  EXPECT_EQ(worker.current_usage().refused, 1U);
  blocker.release();
  wait_for_queued_functions(worker);
  EXPECT_EQ(run_count, 4);
  EXPECT_EQ(worker.current_usage().depth, 0U);
}

TEST(strand, runs_timers_in_the_order_of_their_deadlines) {
  strand worker{{.name = "timers"}};
  std::vector<int> order;
  std::promise<void> last_ran;
  const instant start_time = worker.now();
  worker.at(start_time + 30ms, [&] {
    order.push_back(3);
    last_ran.set_value();
  });
  worker.at(start_time + 10ms, [&] { order.push_back(1); });
  worker.at(start_time + 20ms, [&] {
    EXPECT_GE(worker.now(), start_time + 20ms);
    order.push_back(2);
  });
  ASSERT_EQ(last_ran.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(order, (std::vector{1, 2, 3}));
}

TEST(strand, is_woken_by_a_timer_earlier_than_the_one_it_sleeps_for) {
  strand worker{{.name = "earlier"}};
  worker.at(worker.now() + 1h, [] {});
  wait_for_queued_functions(worker);
  std::promise<void> ran;
  worker.at(worker.now() + 1ms, [&] { ran.set_value(); });
  EXPECT_EQ(ran.get_future().wait_for(test_timeout), std::future_status::ready);
}

TEST(strand, never_runs_a_cancelled_timer) {
  strand worker{{.name = "cancel"}};
  bool has_run = false;
  bool first_cancel = false;
  bool second_cancel = true;
  const instant start_time = worker.now();
  strand_blocker blocker{worker};
  // Both timers are due when the turn begins; the earlier one cancels the later one.
  strand::timer victim;
  worker.at(start_time, [&] {
    first_cancel = worker.cancel(victim);
    second_cancel = worker.cancel(victim);
  });
  victim = worker.at(start_time + 1ns, [&] { has_run = true; });
  blocker.release();
  wait_for_queued_functions(worker);
  EXPECT_TRUE(first_cancel);
  EXPECT_FALSE(second_cancel);
  EXPECT_FALSE(has_run);
  EXPECT_FALSE(worker.cancel(strand::timer{}));
}

TEST(strand, lets_a_timer_set_the_next_one_without_starving_the_queue) {
  strand worker{{.name = "again"}};
  std::promise<void> stopped;
  int ticks = 0;
  std::function<void()> tick = [&] {
    if (++ticks < 100) {
      worker.at(worker.now(), [&] { tick(); });
    } else {
      stopped.set_value();
    }
  };
  worker.at(worker.now(), [&] { tick(); });
  wait_for_queued_functions(worker);
  EXPECT_EQ(stopped.get_future().wait_for(test_timeout), std::future_status::ready);
}

TEST(strand, runs_exactly_one_turn_at_the_requested_time) {
  std::promise<instant> woken;
  int turns_since_request = -1;
  instant wake_time;
  strand worker{{.name = "wake"}};
  worker.at_turn_end([&] {
    if (turns_since_request >= 0 && ++turns_since_request == 1) {
      // This is the end of the turn that called `wake_at`.
    } else if (turns_since_request == 2) {
      woken.set_value(worker.now());
    }
  });
  worker.post([&] {
    turns_since_request = 0;
    wake_time = worker.now() + 5ms;
    worker.wake_at(worker.now() + 1h);
    worker.wake_at(wake_time);
  });
  auto future = woken.get_future();
  ASSERT_EQ(future.wait_for(test_timeout), std::future_status::ready);
  EXPECT_GE(future.get(), wake_time);
  wait_for_queued_functions(worker);
  EXPECT_EQ(worker.current_usage().turns, 3U);
}

TEST(strand, runs_queued_functions_before_it_stops_and_refuses_new_ones) {
  auto owned_by_timer = std::make_shared<int>(0);
  strand worker{{.name = "stop"}};
  int run_count = 0;
  int turn_ends = 0;
  worker.at_turn_end([&turn_ends] { ++turn_ends; });
  {
    strand_blocker blocker{worker};
    for (int i = 0; i < 100; ++i) {
      worker.post([&run_count] { ++run_count; });
    }
    worker.at(worker.now() + 1h, [owned_by_timer] { ++*owned_by_timer; });
    blocker.release();
    worker.stop();
  }
  EXPECT_EQ(run_count, 100);
  EXPECT_GE(turn_ends, 1);
  EXPECT_EQ(owned_by_timer.use_count(), 1);
  EXPECT_FALSE(worker.post([&run_count] { ++run_count; }));
  const auto refused = worker.try_post([&run_count] { ++run_count; });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::unavailable);
  worker.stop();
  EXPECT_EQ(run_count, 100);
}

TEST(strand, knows_its_own_thread) {
  strand worker{{.name = "self"}};
  std::promise<bool> is_current;
  EXPECT_FALSE(worker.is_current_thread());
  worker.post([&] { is_current.set_value(worker.is_current_thread()); });
  EXPECT_TRUE(is_current.get_future().get());
}

}  // namespace
}  // namespace muster::os
