// The metrics and the asks of actors, under real threads.

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <latch>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"
#include "tests/support/eventually.hpp"

namespace muster::actor_kernel {
namespace {

using namespace std::chrono_literals;

/// No thread exits before all have done their work.
void run_in_threads(std::size_t count, const std::function<void()>& work) {
  std::latch all_done{static_cast<std::ptrdiff_t>(count)};
  std::vector<std::thread> threads;
  threads.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    threads.emplace_back([&] {
      work();
      all_done.arrive_and_wait();
    });
  }
  for (auto& each : threads) each.join();
}

std::uint64_t count_from_bucket(const time_histogram& times, std::ptrdiff_t first) {
  return std::accumulate(times.buckets.begin() + first, times.buckets.end(), std::uint64_t{0});
}

TEST(thread_counters, are_exact_with_more_threads_than_slots_and_after_their_exit) {
  thread_counters<1> counters;
  for (int wave = 0; wave < 2; ++wave) {
    run_in_threads(thread_slots_max + 16, [&] {
      for (int i = 0; i < 10'000; ++i) counters.increment(0);
    });
  }
  EXPECT_EQ(counters.total(0), 2 * (thread_slots_max + 16) * 10'000);
  run_in_threads(1, [] { EXPECT_LT(this_thread_slot(), thread_slots_max); });
}

TEST(a_metric_table, gives_all_threads_the_same_metrics_for_a_name) {
  metric_table<ask_metrics> table;
  run_in_threads(4, [&] {
    for (int name = 0; name < 250; ++name)
      table.of(work_kind::service, std::to_string(name)).count(ask_outcome::answered);
  });
  EXPECT_EQ(table.all().size(), 201U);
  for (const auto* metrics : table.all()) EXPECT_EQ(metrics->outcome_count(0), metrics->name == "(other)" ? 200U : 4U);
}

class on_threads : public ::testing::Test {
 protected:
  void TearDown() override { release(); }

  cell& measure(const any_ref& service) {
    auto& target = static_cast<cell&>(*refs::target(service));
    target.meter().measure_as(metrics_);
    return target;
  }
  void release() {
    is_released_ = true;
    is_released_.notify_all();
  }

  std::atomic<bool> is_released_{false};
  std::atomic<int> progress_{0};
  actor_system system_{"test", {.runs_on = *os::actor_pool::make({.threads = 4})}};
  work_metrics& metrics_{system_.kernel()->instruments().metrics.of(work_kind::service, "test")};
};

TEST_F(on_threads, each_message_is_counted_and_one_slow_handler_shows) {
  const auto service = system_.spawn<int>("", [this](int) {
    if (++progress_ != 12'345) return;
    for (const instant end = os::now() + 30ms; os::now() < end;) std::this_thread::yield();
  });
  cell& measured = measure(service);
  run_in_threads(4, [&] {
    for (int i = 0; i < 10'000; ++i) service.tell(i);
  });
  ASSERT_TRUE(tests::eventually([&] { return !measured.is_busy(); }));
  EXPECT_EQ(metrics_.outcome_count(0), 40'000U);
  EXPECT_EQ(measured.totals().handled_count(), 40'000U);
  EXPECT_EQ(count_from_bucket(metrics_.wait_time(), 0), 40'000U);
  EXPECT_EQ(count_from_bucket(metrics_.handler_time(), 0), 40'000U);
  static_assert(time_histogram::bounds_us[6] == 25'000);
  EXPECT_GE(count_from_bucket(metrics_.handler_time(), 7), 1U);
  EXPECT_EQ(metrics_.queued_count(), 0U);
}

TEST_F(on_threads, the_metrics_are_current_while_a_handler_blocks_in_the_middle_of_a_turn) {
  const auto service = system_.spawn<int>("", [this](int) {
    if (++progress_ == 4) is_released_.wait(false);
  });
  const cell& measured = measure(service);
  for (int i = 0; i < 10; ++i) service.tell(i);
  ASSERT_TRUE(tests::eventually([&] { return progress_ == 4; }));
  EXPECT_EQ(metrics_.outcome_count(0), 3U);
  EXPECT_EQ(metrics_.queued_count(), 6U);
  EXPECT_EQ(measured.measured_backlog(), 6U);
}

TEST_F(on_threads, each_ask_ends_once_while_answers_race_with_timeouts) {
  const auto service = system_.spawn<actor_ref<int>>("", [count = 0](const actor_ref<int>& reply_to) mutable {
    if (++count % 3 != 0) reply_to.tell(count);
  });
  const auto asker = [this, service](actor_context<int>& self, int rounds) -> void {
    for (int round = 0; round < rounds; ++round) {
      const duration timeout = round % 7 * 100us;
      const instant due = self.now() + timeout;
      auto answer = self.ask<int>(service, std::identity{}, timeout);
      co_await answer;
      EXPECT_TRUE(answer || (answer.error().code == errc::timed_out && self.now() >= due));
      ++progress_;
    }
  };
  for (int i = 0; i < 50; ++i) system_.spawn<int>("", asker).tell(100);
  EXPECT_TRUE(
      tests::eventually([&] { return progress_ == 5000 && !system_.kernel()->asks().hold_until_ended(nullptr); }));
}

}  // namespace
}  // namespace muster::actor_kernel
