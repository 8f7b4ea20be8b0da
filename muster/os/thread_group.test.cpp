#include "muster/os/thread_group.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace muster::os {
namespace {

TEST(thread_group, joins_all_threads_including_those_started_by_its_threads) {
  std::atomic<int> ended{0};
  thread_group group{"test"};
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(group.start([&] {
      EXPECT_TRUE(group.start([&] { ++ended; }));
      ++ended;
    }));
  }
  group.join();
  EXPECT_EQ(ended, 100);
}

/// Delays the exit of its thread until `released` is ready.
struct slow_exit {
  std::future<void> released;
  ~slow_exit() {
    if (released.valid()) released.wait();
  }
};
thread_local slow_exit exit_delay;

TEST(thread_group, starts_threads_while_another_is_slow_to_exit) {
  std::promise<void> release;
  std::promise<void> next_ran;
  thread_group group{"test"};
  ASSERT_TRUE(group.start([&] { exit_delay.released = release.get_future(); }));
  ASSERT_TRUE(group.start([&] { next_ran.set_value(); }));
  next_ran.get_future().wait();
  release.set_value();
  group.join();
}

}  // namespace
}  // namespace muster::os
