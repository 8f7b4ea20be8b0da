#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <string>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/busy_actors.hpp"
#include "muster/os/actor_pool.test.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os::slow_turn_tests {
namespace {

using namespace std::chrono_literals;

struct bake {
  static constexpr std::string_view message_name = "test.slow_turns.bake";
  using reply = void;
};

class a_slow_turn : public ::testing::Test {
 protected:
  /// The turn is named while it lasts, and again when it has ended.
  void expect_named(std::string_view actor, std::string_view message) {
    EXPECT_TRUE(log_.wait_for("slow_turn actor=", actor, fmt::format(" message={} running_for=", message)));
    const auto busiest = actor_kernel::busiest_actors(*system_.kernel(), /*count_max=*/1);
    door_.set_value();
    ASSERT_EQ(busiest.size(), 1U);
    EXPECT_EQ(busiest.front().running.value().operation, message);
    EXPECT_TRUE(log_.wait_for("slow_turn_ended actor=", actor, fmt::format(" message={} took=", message)));
  }

  std::promise<void> door_;
  const std::shared_future<void> opened_{door_.get_future()};
  tests::event_recorder log_;
  const std::shared_ptr<actor_pool> pool_{pool_of({.threads = 1, .slow_turn = 20ms})};
  actor_system system_{"test", {.runs_on = pool_, .log = &log_}};
};

class a_slow_turn_on : public a_slow_turn, public ::testing::WithParamInterface<actor_threads> {};
INSTANTIATE_TEST_SUITE_P(each_kind_of_thread, a_slow_turn_on,
                         ::testing::Values(actor_threads::shared, actor_threads::blocking, actor_threads::own));

TEST_P(a_slow_turn_on, is_logged_with_its_message_while_it_still_blocks) {
  const auto baker = system_.spawn<bake>({.name = "baker", .threads = GetParam()}, [this](bake) { opened_.wait(); });
  (void)system_.ask(baker, bake{}, test_timeout);
  expect_named("/user/baker#", "test.slow_turns.bake");
  EXPECT_GE(pool_->thread_metrics().slow_turns, 1U);
  if (GetParam() == actor_threads::shared) {
    EXPECT_GE(pool_->thread_metrics().slow_shared_turns, 1U);
  }
}

TEST_F(a_slow_turn, after_co_await_is_logged_with_the_message_of_its_coroutine) {
  const auto baker = system_.spawn<bake>("baker", [this](auto& self, bake) -> awaitable<void> {
    auto pause = self.sleep(1ms);
    co_await pause;
    opened_.wait();
  });
  baker.tell({});
  expect_named("/user/baker#", "test.slow_turns.bake");
}

TEST_F(a_slow_turn, of_a_timer_is_logged_with_its_message) {
  bool is_first = true;
  const auto baker = system_.spawn<bake>("baker", [this, is_first](auto& self, bake) mutable {
    std::exchange(is_first, false) ? (void)self.after(1ms, bake{}) : opened_.wait();
  });
  baker.tell({});
  expect_named("/user/baker#", "test.slow_turns.bake");
}

TEST_F(a_slow_turn, is_not_reported_for_a_long_call_in_run_blocking) {
  const auto has_begun = std::make_shared<std::promise<void>>();
  const auto waiter = system_.spawn<bake>("waiter", [&](auto& self, bake) -> awaitable<void> {
    auto baked = self.run_blocking(
        [](const std::shared_ptr<std::promise<void>>& begun, const std::shared_future<void>& door) {
          begun->set_value();
          door.wait();
        },
        has_begun, opened_);
    co_await baked;
  });
  waiter.tell({});
  has_begun->get_future().wait();
  // This turn begins later, so the watchdog would have reported the blocking call before it.
  system_.spawn<bake>("baker", [this](bake) { opened_.wait(); }).tell({});
  EXPECT_TRUE(log_.wait_for("slow_turn actor=", "/user/baker#"));
  door_.set_value();
  for (const auto& line : log_.lines()) EXPECT_EQ(line.find("run_blocking"), std::string::npos) << line;
}

TEST_F(a_slow_turn, of_many_actors_at_once_is_counted_but_does_not_flood_the_log) {
  constexpr std::size_t count = 30;
  for (std::size_t i = 0; i < count; ++i) {
    system_.spawn<bake>({.threads = actor_threads::blocking}, [this](bake) { opened_.wait(); }).tell({});
  }
  EXPECT_TRUE(tests::eventually([&] { return pool_->thread_metrics().slow_turns >= count; }));
  EXPECT_LT(pool_->thread_metrics().slow_shared_turns, count);
  EXPECT_EQ(pool_->thread_metrics().blocking.running_turns, count);
  door_.set_value();
  EXPECT_TRUE(system_.shutdown(test_timeout));
  const auto lines = log_.lines();
  EXPECT_LT(std::ranges::count_if(lines, [](const std::string& line) { return line.starts_with("slow_turn "); }), 30);
}

TEST_F(a_slow_turn, is_searched_for_safely_while_actors_end) {
  for (int i = 0; i < 2000; ++i) {
    system_.spawn<int>("", [](auto& self, int) { self.stop(); }).tell(1);
    for (const auto& handler : pool_->thread_metrics().handlers) EXPECT_TRUE(handler.actor->path().starts_with("/"));
  }
}

}  // namespace
}  // namespace muster::os::slow_turn_tests
