#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <latch>
#include <memory>
#include <thread>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/os/actor_pool.test.hpp"
#include "muster/os/pool/turn_schedule.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

using namespace std::chrono_literals;
using tests::eventually;

/// Sends a request with the number 7, and blocks until the answer or the timeout.
result<int> ask_and_wait(actor_system& system, const actor_ref<request>& target, duration timeout) {
  return system
      .ask<int>(
          target,
          [](actor_ref<int> to) {
            return request{7, std::move(to)};
          },
          timeout)
      .get();
}

void echo(const request& query) { query.reply_to.tell(query.number); }

/// Spawns actors that each block a thread until `release` is called.
class blocked_actors {
 public:
  blocked_actors(actor_system& system, int count) {
    for (int i = 0; i < count; ++i) {
      system
          .spawn<int>("",
                      [state = state_](int) {
                        ++state->blocked;
                        state->is_released.wait(false);
                      })
          .tell(1);
    }
  }
  blocked_actors(const blocked_actors&) = delete;
  blocked_actors& operator=(const blocked_actors&) = delete;
  ~blocked_actors() { release(); }

  void release() {
    state_->is_released = true;
    state_->is_released.notify_all();
  }
  [[nodiscard]] int blocked() const { return state_->blocked; }

 private:
  struct shared_state {
    std::atomic<bool> is_released{false};
    std::atomic<int> blocked{0};
  };
  const std::shared_ptr<shared_state> state_{std::make_shared<shared_state>()};
};

TEST(blocking_actors, that_wait_for_a_thread_show_in_the_delay_of_the_pool) {
  const auto pool = actor_pool::make({.blocking_threads = 1}).value();
  actor_system system{"test", {.runs_on = pool}};
  std::latch release{1};
  std::atomic<int> begun{0};
  const auto block = [&] {
    system.spawn<int>({.threads = actor_threads::blocking}, [&](int) { ++begun, release.wait(); }).tell(0);
  };
  block();
  EXPECT_TRUE(eventually([&] { return begun == 1; }));
  EXPECT_EQ(pool->blocking_delay(), 0s);
  block();
  EXPECT_TRUE(eventually([&] { return pool->blocking_delay() > 20ms; })) << "the delay grows while the thread hangs";
  release.count_down();
  EXPECT_TRUE(system.shutdown(60s));
  EXPECT_EQ(pool->blocking_delay(), 0s);
}

TEST(blocking_actors, never_delay_system_actors_or_timers) {
  constexpr int threads = 8;
  // The pool replaces blocked threads with up to `detached_max` extra ones.
  constexpr int user_threads_max = threads + static_cast<int>(turn_schedule::detached_max);
  actor_system system{"pool", {.runs_on = pool_of(threads)}};
  const auto system_actor = system.spawn_system<request>({.name = "echo", .is_brief = true}, echo);
  const auto user_actor = system.spawn<request>("echo", echo);
  blocked_actors blockers{system, user_threads_max + 20};
  // Wait until every thread that user actors can get is blocked. Then `user_actor` cannot run.
  ASSERT_TRUE(eventually([&] { return blockers.blocked() == user_threads_max; }));

  EXPECT_EQ(ask_and_wait(system, system_actor, test_timeout), 7);
  const auto unanswered = ask_and_wait(system, user_actor, 10ms);
  ASSERT_FALSE(unanswered);
  EXPECT_EQ(unanswered.error().code, errc::timed_out);
  EXPECT_EQ(blockers.blocked(), user_threads_max);

  blockers.release();
  EXPECT_EQ(ask_and_wait(system, user_actor, test_timeout), 7);
  EXPECT_TRUE(system.shutdown(test_timeout));
}

/// Two actors exchange many messages. Then one of them sends a last message, and blocks until that has arrived.
void block_after_rapid_exchange(actor_system& system) {
  struct ball {
    int remaining{0};
    actor_ref<ball> reply_to;
  };
  const auto arrived = std::make_shared<std::promise<void>>();
  const auto has_arrived = std::make_shared<std::promise<bool>>();
  const auto player = [arrived, has_arrived](actor_context<ball>& self, const ball& message) {
    if (message.remaining == 0) return arrived->set_value();
    message.reply_to.tell(ball{message.remaining - 1, self.self()});
    if (message.remaining != 1) return;
    has_arrived->set_value(arrived->get_future().wait_for(test_timeout) == std::future_status::ready);
  };
  system.spawn<ball>("", player).tell(ball{2'000, system.spawn<ball>("", player)});
  ASSERT_TRUE(has_arrived->get_future().get());
}

TEST(blocking_actors, do_not_hold_back_a_receiver_after_a_rapid_exchange) {
  for (const bool reads_sockets : {false, true}) {
    const auto pool = pool_of(2);
    ASSERT_TRUE(!reads_sockets || pool->poller());
    actor_system system{"test", {.runs_on = pool}};
    for (int round = 0; round < 50; ++round) ASSERT_NO_FATAL_FAILURE(block_after_rapid_exchange(system));
  }
}

TEST(blocking_actors, do_not_starve_other_actors) {
  for (const int blocked : {1, 2, 20}) {
    actor_system system{"pool", {.runs_on = pool_of(2)}};
    const blocked_actors blockers{system, blocked};
    const auto other = system.spawn<request>("other", echo);
    for (int i = 0; i < 100; ++i) ASSERT_EQ(ask_and_wait(system, other, test_timeout), 7);
    EXPECT_TRUE(eventually([&] { return blockers.blocked() == blocked; }));
  }
}

TEST(blocking_actors, get_answers_even_when_all_threads_are_waiting) {
  for (const int threads : {1, 2, 4}) {
    actor_system system{"pool", {.runs_on = pool_of(static_cast<std::size_t>(threads))}};
    const auto other = system.spawn<request>("other", echo);
    std::latch all_arrived{threads};
    std::vector<std::promise<result<int>>> answers(static_cast<std::size_t>(threads));
    for (auto& answer : answers) {
      system
          .spawn<int>("",
                      [&](int) {
                        all_arrived.arrive_and_wait();
                        answer.set_value(ask_and_wait(system, other, test_timeout));
                      })
          .tell(1);
    }
    for (auto& answer : answers) EXPECT_EQ(answer.get_future().get(), 7);
  }
}

TEST(blocking_actors, time_out_when_no_answer_comes) {
  constexpr duration timeout = 50ms;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  const auto silent = system.spawn<request>("silent", [](const request&) {});
  std::vector<std::promise<duration>> waits(4);
  for (auto& wait : waits) {
    system
        .spawn<int>("",
                    [&](int) {
                      const instant start_time = system.now();
                      const auto answer = ask_and_wait(system, silent, timeout);
                      EXPECT_EQ(answer.error().code, errc::timed_out);
                      wait.set_value(system.now() - start_time);
                    })
        .tell(1);
  }
  for (auto& wait : waits) {
    const duration elapsed = wait.get_future().get();
    EXPECT_GE(elapsed, timeout);
    EXPECT_LT(elapsed, 5s);
  }
}

TEST(blocking_actors, may_ask_each_other_in_a_chain_with_more_actors_than_threads) {
  constexpr int chain_length = 30;
  actor_system system{"pool", {.runs_on = pool_of(1)}};
  actor_ref<request> next = system.spawn<request>("end", echo);
  for (int i = 0; i < chain_length; ++i) {
    next = system.spawn<request>("", [&system, next](const request& query) {
      query.reply_to.tell(ask_and_wait(system, next, test_timeout).value_or(0) + 1);
    });
  }
  EXPECT_EQ(ask_and_wait(system, next, test_timeout), 7 + chain_length);
}

TEST(blocking_actors, may_busy_wait_for_another_actor) {
  actor_system system{"pool", {.runs_on = pool_of(1)}};
  std::atomic<bool> other_ran{false};
  std::promise<void> done;
  system
      .spawn<int>("waits",
                  [&](int) {
                    system.spawn<int>("other", [&](int) { other_ran = true; }).tell(1);
                    while (!other_ran) std::this_thread::yield();
                    done.set_value();
                  })
      .tell(1);
  EXPECT_EQ(done.get_future().wait_for(test_timeout), std::future_status::ready);
}

TEST(blocking_actors, do_not_prevent_the_destruction_of_their_system_and_its_pool) {
  constexpr int actors = 10;
  std::atomic<int> handled{0};
  {
    actor_system system{"pool", {.runs_on = pool_of(1)}};
    const auto other = system.spawn<request>("other", echo);
    for (int i = 0; i < actors; ++i) {
      system
          .spawn<int>("",
                      [&system, &handled, other](int) {
                        // The system is shutting down, so `other` may have stopped already.
                        const auto answer = ask_and_wait(system, other, test_timeout);
                        EXPECT_TRUE(answer == 7 || answer.error().code == errc::unavailable);
                        ++handled;
                      })
          .tell(1);
    }
  }
  EXPECT_EQ(handled, actors);
}

}  // namespace
}  // namespace muster::os
