// Guards the wake-ups of senders that wait for room. The tests count work, not time.

#include "muster/actor/room.hpp"

#include <gtest/gtest.h>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::room_tests {
namespace {

using namespace std::chrono_literals;
using context = actor_context<int>;

/// Sleeps for as many minutes as the message says, and takes no other message meanwhile.
awaitable<void> sleep_minutes(context& self, int count) {
  auto pause = self.sleep(std::chrono::minutes{count});
  co_await pause;
}

struct a_full_mailbox : ::testing::Test {
  /// The receiver frees its only place after each minute.
  a_full_mailbox() {
    for (int sent = 0; sent < 2; ++sent, env.run()) receiver.tell(1);
  }
  void TearDown() override {
    env.system.stop(receiver, stop_when::now);
    env.run();
  }
  /// Starts an actor that waits for room, and then runs `act`. A further message keeps it busy for that many minutes.
  actor_ref<int> add_sender(const std::function<void()>& act = [] {}, duration timeout = 1h) {
    const auto done = [this, act](const result<void>& room) {
      room ? act() : void(++timeouts);
      ++ended;
    };
    auto sender = env.system.spawn<int>("", [this, done, timeout](context& self, int minutes) -> awaitable<void> {
      if (minutes == 0) {
        when_room(self, receiver, timeout, done);
        co_return;
      }
      auto pause = self.sleep(std::chrono::minutes{minutes});
      co_await pause;
    });
    sender.tell(0);
    env.advance(0ms);  // the first check for room is a timer
    return sender;
  }
  /// Advances the time, and returns the number of turns and alarms.
  std::size_t steps_in(duration period) {
    std::size_t steps = 0;
    env.run_until([&] { return ++steps == 0; }, period);
    return steps - 1;
  }

  std::size_t ended{0};
  std::size_t timeouts{0};
  std::vector<int> served;
  testing::test_system env;
  actor_ref<int> receiver{env.system.spawn<int>(
      {.mailbox = {.capacity = 1}}, [](context& self, int minutes) { return sleep_minutes(self, minutes); })};
};

TEST_F(a_full_mailbox, causes_no_work_while_senders_wait_for_it) {
  for (int i = 0; i < 100; ++i) add_sender();
  EXPECT_EQ(steps_in(50s), 0U);
  EXPECT_EQ(ended, 0U);
  env.advance(10s);
  EXPECT_EQ(ended, 100U) << "nobody takes the place, so each sender wakes the next";
}

TEST_F(a_full_mailbox, does_not_wake_all_senders_for_one_place_and_serves_them_in_order) {
  for (int i = 0; i < 1000; ++i) {
    add_sender([this, i] {
      if (receiver.try_tell(1)) served.push_back(i);
    });
  }
  EXPECT_LT(steps_in(3min), 30U);
  EXPECT_EQ(served, (std::vector{0, 1, 2}));
  EXPECT_EQ(ended, 3U);
}

TEST_F(a_full_mailbox, does_not_keep_its_room_for_a_sender_that_is_busy_or_has_stopped) {
  add_sender().tell(30);  // it is busy for 30 minutes
  env.system.stop(add_sender(), stop_when::now);
  add_sender();
  env.advance(1min + 1ms);
  EXPECT_EQ(ended, 1U);
  env.advance(30min);
  EXPECT_EQ(ended, 2U);
}

TEST_F(a_full_mailbox, releases_its_senders_when_the_actor_stops) {
  for (int i = 0; i < 3; ++i) add_sender();
  env.system.stop(receiver, stop_when::now);
  env.run();
  EXPECT_EQ(ended, 3U);
  EXPECT_EQ(timeouts, 0U);
}

TEST_F(a_full_mailbox, lets_a_sender_time_out_behind_others) {
  add_sender();
  add_sender([] {}, 5s);
  env.advance(5s - 1ms);
  EXPECT_EQ(ended, 0U);
  env.advance(1ms);
  EXPECT_EQ(timeouts, 1U);
  env.advance(55s);
  EXPECT_EQ(ended, 2U);
}

TEST_F(a_full_mailbox, blocks_a_thread_until_there_is_room_or_the_timeout_passes) {
  const instant start = env.executor->now();
  EXPECT_EQ(wait_for_room(env.system, receiver, 5s).error().code, errc::timed_out);
  EXPECT_EQ(env.executor->now() - start, 5s);
  EXPECT_TRUE(wait_for_room(env.system, receiver, 1h));
  EXPECT_EQ(env.executor->now() - start, 1min);
}

TEST(wait_for_room, notices_room_in_a_target_that_the_program_defines) {
  struct opens_later {
    [[nodiscard]] bool has_room() const { return clock->now() >= instant{1s}; }
    const actor_executor* clock;
  };
  const testing::test_system env;
  EXPECT_TRUE(wait_for_room(env.system, opens_later{env.executor.get()}, 1h));
  EXPECT_EQ(env.executor->now(), instant{1s});
}

}  // namespace
}  // namespace muster::room_tests
