#include "muster/os/pool/turn_threads.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <deque>
#include <fstream>
#include <string>

#include <fmt/format.h>

#include "muster/os/actor_pool.test.hpp"
#include "muster/os/pool/next_slot.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

using tests::eventually;

/// Counts the threads that have called `count_me` and are still alive.
std::atomic<int> threads_alive{0};
struct thread_counter {
  thread_counter() { ++threads_alive; }
  ~thread_counter() { --threads_alive; }
  void count_me() {}  // a thread's first use of `counted_thread` constructs it
};
thread_local thread_counter counted_thread;

TEST(turn_threads, exit_when_they_are_no_longer_needed_for_blocked_turns) {
  constexpr int blocked_turns = 5;
  // `.workers = 1` lets one turn run at a time. If that turn blocks, `check_threads` starts a thread for the next one.
  turn_threads threads{{.name = "test", .workers = 1, .idle_timeout = std::chrono::milliseconds{1}},
                       /*pool=*/nullptr,
                       /*wake_monitor=*/[] {}};
  std::atomic<bool> is_released{false};
  std::deque<function_turn> turns;
  for (int i = 0; i < blocked_turns; ++i) {
    threads.execute(turns.emplace_back(/*is_brief=*/false, [&] {
      counted_thread.count_me();
      is_released.wait(false);
    }));
  }
  const auto has_threads_after_check = [&](int count) {
    static_cast<void>(threads.check_threads());
    return threads_alive == count;
  };
  EXPECT_TRUE(eventually([&] { return has_threads_after_check(blocked_turns); }));
  is_released = true;
  is_released.notify_all();
  // Two threads stay: one for the turns of user actors and one for those of system actors. `threads_alive` may be
  // lower, because it counts only threads that ran a turn.
  EXPECT_TRUE(eventually([&] { return threads_alive <= 2; }));
  threads.drain();
}

TEST(turn_threads, do_not_forget_a_turn_that_yields_after_its_thread_was_detached) {
  const int pool = 0;
  std::atomic<bool> is_check_requested{false};
  turn_threads threads{
      {.name = "test", .idle_timeout = std::chrono::hours{1}}, &pool, [&] { is_check_requested = true; }};
  const auto check_until = [&](const auto& condition) {
    return eventually([&] { return threads.check_threads() == instant_never && condition(); });
  };
  std::atomic<int> step{0};
  const auto go_to = [&](int next) {
    step = next;
    step.notify_all();
  };
  function_turn yielder{/*is_brief=*/false, [&] {
                          if (step == 2) return go_to(3);
                          for (const int earlier : {0, 1}) step.wait(earlier);
                          EXPECT_TRUE(next_slot::try_put(&pool, yielder));
                        }};
  function_turn blocker{/*is_brief=*/false, [&] {
                          go_to(1);
                          for (const int earlier : {1, 2}) step.wait(earlier);
                        }};
  threads.execute(yielder);
  threads.execute(blocker);
  EXPECT_TRUE(check_until([&] { return step == 1; }));
  is_check_requested = false;
  go_to(2);
  EXPECT_TRUE(eventually([&] { return is_check_requested.load(); }));
  EXPECT_TRUE(check_until([&] { return step == 3; }));
  threads.drain();
}

/// Runs one turn and returns the id of its thread.
pid_t thread_of_a_turn(turn_threads& threads) {
  pid_t thread = 0;
  function_turn turn{/*is_brief=*/false, [&] { thread = gettid(); }};
  threads.execute(turn);
  threads.drain();
  return thread;
}

/// "R" if the thread runs or is ready to run, "S" if it sleeps (proc(5), /proc/pid/status).
std::string state_of(pid_t thread) {
  std::ifstream file{fmt::format("/proc/self/task/{}/status", thread)};
  std::string word;
  while (file >> word && word != "State:") {
  }
  file >> word;
  return word;
}

TEST(turn_threads, spin_after_a_turn_without_delaying_the_next_turn_or_the_destructor) {
  turn_threads threads{{.name = "test", .spin = std::chrono::hours{1}}, /*pool=*/nullptr, /*wake_monitor=*/[] {}};
  const pid_t thread = thread_of_a_turn(threads);
  // The thread may sleep briefly on a lock. After that it spins, so `state_of` returns "R" many times in a row.
  int running_in_a_row = 0;
  EXPECT_TRUE(eventually([&] {
    running_in_a_row = state_of(thread) == "R" ? running_in_a_row + 1 : 0;
    return running_in_a_row == 50;
  }));
  EXPECT_NE(thread_of_a_turn(threads), 0);
}

TEST(turn_threads, spin_if_the_pool_has_that_option) {
  actor_system system{"pool", {.runs_on = pool_of({.threads = 1, .spin = std::chrono::seconds{1}})}};
  const auto worker = system.spawn<request>("worker", [](const request& query) { query.reply_to.tell(gettid()); });
  pid_t thread = 0;
  int running_in_a_row = 0;
  EXPECT_TRUE(eventually([&] {
    // If the thread was seen asleep, send a new request to make it spin again. On a busy machine the 1 s of spinning
    // may end before `running_in_a_row` reaches 50.
    if (running_in_a_row == 0) {
      const auto make_request = [](const actor_ref<int>& reply_to) { return request{.reply_to = reply_to}; };
      thread = system.ask<int>(worker, make_request, test_timeout).get().value();
    }
    running_in_a_row = state_of(thread) == "R" ? running_in_a_row + 1 : 0;
    return running_in_a_row == 50;
  }));
}

TEST(turn_threads, sleep_when_the_time_to_spin_is_over) {
  turn_threads threads{
      {.name = "test", .spin = std::chrono::milliseconds{1}}, /*pool=*/nullptr, /*wake_monitor=*/[] {}};
  const pid_t thread = thread_of_a_turn(threads);
  EXPECT_TRUE(eventually([&] { return state_of(thread) == "S"; }));
  EXPECT_NE(thread_of_a_turn(threads), 0);
}

}  // namespace
}  // namespace muster::os
