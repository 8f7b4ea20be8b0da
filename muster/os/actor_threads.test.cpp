// Tests `spawn_options::threads`, which selects the threads that run an actor. In one *turn*, an actor handles its
// queued messages.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <latch>
#include <memory>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/os/actor_pool.test.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

using namespace std::chrono_literals;
using tests::eventually;

/// Fulfils a promise when the thread that owns this object exits.
struct thread_exit_notifier {
  std::promise<void>* exited{nullptr};
  ~thread_exit_notifier() {
    if (exited != nullptr) exited->set_value();
  }
};
thread_local thread_exit_notifier exit_notifier;

TEST(actor_threads, own_thread_runs_all_turns_and_exits_with_the_actor) {
  struct thread_recorder : actor<int> {
    thread_recorder(std::set<std::thread::id>& thread_ids, std::promise<void>& thread_exited)
        : thread_ids_{thread_ids} {
      exit_notifier.exited = &thread_exited;
      record_thread();
    }
    void receive(context& self, int message) override {
      record_thread();
      if (message == 1) self.after(1ms, 2);
    }
    void on_stop(context&) override { record_thread(); }
    void record_thread() { thread_ids_.insert(std::this_thread::get_id()); }
    std::set<std::thread::id>& thread_ids_;
  };
  actor_system system{"pool", {.runs_on = pool_of({.threads = 2})}};
  std::set<std::thread::id> thread_ids;
  std::promise<void> thread_exited;
  const auto target = system.spawn<thread_recorder>({.name = "bound", .batch_max = 1, .threads = actor_threads::own},
                                                    std::ref(thread_ids), std::ref(thread_exited));
  for (int i = 0; i < 1000; ++i) target.tell(i);
  system.stop(target);
  ASSERT_EQ(thread_exited.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(thread_ids.size(), 1U);
}

TEST(actor_threads, own_thread_can_block_without_delaying_other_actors) {
  constexpr int actors = 20;
  actor_system system{"pool", {.runs_on = pool_of({.threads = 1, .blocking_threads = 1})}};
  std::latch all_arrived{actors};
  for (int i = 0; i < actors; ++i) {
    system.spawn<int>({.threads = actor_threads::own}, [&](int) { all_arrived.arrive_and_wait(); }).tell(1);
  }
  all_arrived.wait();
  EXPECT_TRUE(system.shutdown(test_timeout));
}

TEST(actor_threads, own_thread_exits_when_the_spawn_fails_on_a_duplicate_name) {
  actor_system system{"pool", {.runs_on = pool_of({.threads = 1})}};
  const spawn_options options{.name = "bound", .threads = actor_threads::own};
  const auto first = system.spawn<int>(options, [](int) {});
  EXPECT_EQ(system.try_spawn<int>(options, [](int) {}).error().code, errc::already_exists);
}

TEST(actor_threads, blocking_turns_run_in_parallel_up_to_the_pools_limit) {
  constexpr std::size_t blocking_max = 6;
  actor_system system{"pool", {.runs_on = pool_of({.threads = 1, .blocking_threads = blocking_max})}};
  std::atomic<std::size_t> running{0};
  std::atomic<std::size_t> done{0};
  std::atomic<bool> is_released{false};
  for (std::size_t i = 0; i < 3 * blocking_max; ++i) {
    system
        .spawn<int>({.threads = actor_threads::blocking},
                    [&](int) {
                      EXPECT_LE(running.fetch_add(1) + 1, blocking_max);
                      is_released.wait(false);
                      --running;
                      ++done;
                    })
        .tell(1);
  }
  EXPECT_TRUE(eventually([&] { return running == blocking_max; }));
  // Other actors still run. The 10,000 messages also give a seventh blocking turn time to start, if the pool wrongly
  // allowed one.
  std::promise<void> countdown_done;
  const auto other = system.spawn<int>("other", [&](auto& self, int remaining) {
    remaining == 0 ? countdown_done.set_value() : self.self().tell(remaining - 1);
  });
  other.tell(10'000);
  EXPECT_EQ(countdown_done.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(running, blocking_max);
  is_released = true;
  is_released.notify_all();
  EXPECT_TRUE(eventually([&] { return done == 3 * blocking_max; }));
}

TEST(actor_threads, invalid_settings_are_refused) {
  EXPECT_EQ(actor_pool::make({.blocking_threads = 0}).error().message,
            "an actor pool must have 1 to 1024 threads for blocking work, not 0");
  EXPECT_EQ(actor_pool::make({.blocking_threads = 5000}).error().message,
            "an actor pool must have 1 to 1024 threads for blocking work, not 5000");
  testing::test_system harness;
  EXPECT_EQ(harness.system.try_spawn<int>({.name = "db", .is_brief = true, .threads = actor_threads::own}, [](int) {})
                .error()
                .message,
            "the actor 'db' sets is_brief, which needs actor_threads::shared, not actor_threads::own");
  EXPECT_EQ(
      harness.system.try_spawn<int>({.name = "db", .is_brief = true, .threads = actor_threads::blocking}, [](int) {})
          .error()
          .message,
      "the actor 'db' sets is_brief, which needs actor_threads::shared, not actor_threads::blocking");
}

TEST(actor_threads, are_ignored_by_a_single_threaded_executor) {
  testing::test_system harness;
  const testing::probe<int> own{harness.system, {.threads = actor_threads::own}};
  const testing::probe<int> blocking{harness.system, {.threads = actor_threads::blocking}};
  own.ref().tell(1);
  blocking.ref().tell(2);
  harness.run();
  EXPECT_EQ(own.messages(), std::vector{1});
  EXPECT_EQ(blocking.messages(), std::vector{2});
}

TEST(actor_threads, of_all_kinds_lose_no_message_from_concurrent_senders) {
  constexpr int senders = 4;
  constexpr int per_sender = 3'000;
  constexpr int forward_every = 64;
  constexpr std::array kinds{actor_threads::shared, actor_threads::blocking, actor_threads::own};
  constexpr std::size_t actor_count = 4 * kinds.size() + 1;  // four of each kind, and one system actor
  constexpr int expected = static_cast<int>(actor_count) * senders * (per_sender + per_sender / forward_every);

  std::vector<std::atomic<bool>> in_turn_flags(actor_count);
  std::atomic<int> handled{0};
  std::vector<actor_ref<int>> actors;
  actor_system system{"pool", {.runs_on = pool_of({.threads = 2, .blocking_threads = 2})}};
  for (auto& is_in_turn : in_turn_flags) {
    const auto handle = [&](int message) {
      EXPECT_FALSE(is_in_turn.exchange(true));
      // Also send messages between the actors, so that every kind of thread is a sender.
      if (message % forward_every == 0) actors[static_cast<std::size_t>(message / forward_every) % actor_count].tell(1);
      is_in_turn = false;
      ++handled;
    };
    actors.push_back(actors.size() + 1 == actor_count
                         ? system.spawn_system<int>({.name = "brief", .is_brief = true}, handle)
                         : system.spawn<int>({.threads = kinds[actors.size() % kinds.size()]}, handle));
  }
  {
    std::vector<std::jthread> threads;
    for (int sender = 0; sender < senders; ++sender) {
      threads.emplace_back([&actors] {
        for (int i = 1; i <= per_sender; ++i) {
          for (const auto& target : actors) target.tell(i);
        }
      });
    }
  }
  EXPECT_TRUE(eventually([&] { return handled == expected; })) << handled << " of " << expected;
  EXPECT_TRUE(system.shutdown(test_timeout));
  EXPECT_EQ(handled, expected);
}

}  // namespace
}  // namespace muster::os
