#include "muster/os/base/turn_threads.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <string>

#include "muster/os/base/actor_pool.test.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

using tests::eventually;

/// Counts the threads that have called `count_me` and are still alive.
std::atomic<int> threads_alive{0};
struct counted {
  counted() { ++threads_alive; }
  ~counted() { --threads_alive; }
  void count_me() {}
};
thread_local counted counted_thread;

TEST(turn_threads, exit_when_they_are_no_longer_needed_for_blocked_turns) {
  constexpr int blocked_turns = 5;
  turn_threads threads{{.name = "test", .shared = 1, .spare_max = std::chrono::milliseconds{1}}, nullptr, [] {}};
  std::atomic<bool> go_on{false};
  std::deque<some_turn> turns;
  for (int i = 0; i < blocked_turns; ++i) {
    threads.execute(turns.emplace_back(false, [&] {
      counted_thread.count_me();
      go_on.wait(false);
    }));
  }
  const auto counts_after_care = [&](int count) {
    static_cast<void>(threads.tend());
    return threads_alive == count;
  };
  EXPECT_TRUE(eventually([&] { return counts_after_care(blocked_turns); }));
  go_on = true;
  go_on.notify_all();
  // Two threads stay: one for the turns of user actors and one for those of system actors. They may be threads that
  // never ran a turn.
  EXPECT_TRUE(eventually([&] { return threads_alive <= 2; }));
  threads.drain();
}

}  // namespace
}  // namespace muster::os
