#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;
using context = actor_context<int>;

/// `start` spawns an actor that calls `set_timers` once. The actor records each message from a timer in
/// `received_`, and then calls `on_timer`.
class timers : public ::testing::Test {
 protected:
  static constexpr int start_message = 0;

  actor_ref<int> start(std::function<void(context&)> set_timers, std::function<void(context&, int)> on_timer = {}) {
    const auto ref = env_.system.spawn<int>("timed", [this, set_timers, on_timer](context& self, int message) {
      if (message == start_message) return set_timers(self);
      received_.push_back(message);
      if (on_timer) on_timer(self, message);
    });
    ref.tell(start_message);
    env_.run();
    return ref;
  }

  std::vector<int> received_;
  test_system env_;
};

TEST_F(timers, fire_once_after_their_delay) {
  start([](context& self) { self.after(2s, /*message=*/7); });
  env_.advance(1999ms);
  EXPECT_TRUE(received_.empty());
  env_.advance(1ms);
  EXPECT_EQ(received_, std::vector{7});
  env_.advance(1h);
  EXPECT_EQ(received_.size(), 1U);
}

TEST_F(timers, fire_in_order_of_expiry_and_then_of_creation) {
  start([](context& self) {
    self.after(2s, /*message=*/3);
    self.after(1s, /*message=*/1);
    self.after(1s, /*message=*/2);
    self.after(-1s, /*message=*/10);
  });
  env_.advance(3s);
  EXPECT_EQ(received_, (std::vector{10, 1, 2, 3}));
}

TEST_F(timers, that_repeat_fire_after_each_period_until_cancelled) {
  timer_id ticker;
  start([&](context& self) { ticker = self.every(1s, /*message=*/5); },
        [&](context& self, int) {
          if (received_.size() < 3) return;
          EXPECT_TRUE(self.cancel(ticker));
        });
  env_.advance(10s);
  EXPECT_EQ(received_, (std::vector{5, 5, 5}));
}

TEST_F(timers, that_repeat_skip_missed_ticks) {
  start([&](context& self) { self.every(1s, /*message=*/5); },
        [&](context&, int) {
          // The actor is busy for three and a half periods.
          if (received_.size() == 1) {
            (void)env_.executor->run_until([] { return false; }, env_.executor->now() + 3500ms);
          }
        });
  env_.advance(1s);
  EXPECT_EQ(env_.executor->now().time_since_epoch(), 4500ms);
  EXPECT_EQ(received_.size(), 1U + 1U) << "the ticks at 2, 3 and 4 s are merged into one";
  env_.advance(500ms);
  EXPECT_EQ(received_.size(), 3U) << "the next tick comes on schedule, at 5 s";
}

TEST_F(timers, that_are_cancelled_deliver_nothing_even_if_already_expired) {
  timer_id second_timer;
  start(
      [&](context& self) {
        self.after(1s, /*message=*/1);
        second_timer = self.after(1s, /*message=*/2);
      },
      [&](context& self, int) { EXPECT_TRUE(self.cancel(second_timer)); });
  env_.advance(2s);
  EXPECT_EQ(received_, std::vector{1});
}

TEST_F(timers, that_have_fired_cannot_be_cancelled) {
  timer_id timer;
  start([&](context& self) { timer = self.after(1s, /*message=*/1); },
        [&](context& self, int) {
          EXPECT_FALSE(self.cancel(timer));
          EXPECT_FALSE(self.cancel(timer_id{}));
        });
  env_.advance(1s);
  EXPECT_EQ(received_, std::vector{1});
}

TEST_F(timers, end_with_their_actor) {
  const auto ref = start([](context& self) {
    self.after(1s, /*message=*/1);
    self.every(1s, /*message=*/2);
    self.after(duration::max(), /*message=*/3);
    self.stop();
  });
  env_.advance(1h);
  EXPECT_TRUE(received_.empty());
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(timers, reach_an_actor_whose_mailbox_is_full) {
  std::vector<int> received;
  const auto ref =
      env_.system.spawn<int>({.name = "full", .mailbox = {.capacity = 1}}, [&](context& self, int message) {
        received.push_back(message);
        if (message != start_message) return;
        self.after(1s, /*message=*/7);
        self.self().tell(1);
        self.self().tell(2);  // refused: the mailbox is full
        env_.advance(1s);     // the timer fires while this handler still runs
      });
  ref.tell(start_message);
  env_.run();
  EXPECT_EQ(received, (std::vector{start_message, 1, 7}));
}

}  // namespace
}  // namespace muster::testing
