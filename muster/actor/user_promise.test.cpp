#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::promise_tests {
namespace {

using namespace std::chrono_literals;

struct poll {
  using reply = int;
};
struct publish {
  int value{0};
};

class board : public actor_of<poll, publish> {
 public:
  awaitable<int> receive(context& self, poll) { return waiting_.emplace_back(self).get_awaitable(); }
  void receive(publish news) {
    for (auto& one : std::exchange(waiting_, {})) one.set_value(news.value);
  }

 private:
  std::vector<promise<int>> waiting_;
};

class a_promise : public ::testing::Test {
 protected:
  /// Asks an actor that awaits a promise, which it leaves in `handed_out_`.
  std::future<result<int>> ask_waiter() {
    waiter_ = env_->system.spawn<poll>("", [this](auto& self, poll) -> awaitable<int> {
      auto number = handed_out_.emplace(self).get_awaitable();
      co_await number;
      if (!number) co_return fail(number.error());
      co_return **number;
    });
    auto answer = env_->system.ask(waiter_, poll{}, 1h);
    env_->advance(1min);
    return answer;
  }
  result<int> outcome_of(std::future<result<int>>& answer) {
    env_->run();
    return answer.wait_for(0s) == std::future_status::ready ? answer.get() : fail(errc::timed_out, "no outcome yet");
  }

  std::optional<promise<std::unique_ptr<int>>> handed_out_;
  std::optional<testing::test_system> env_{std::in_place};
  actor_ref<poll> waiter_;
};

TEST_F(a_promise, resumes_its_waiter_with_the_first_outcome) {
  auto answer = ask_waiter();
  EXPECT_TRUE(handed_out_->set_value(std::make_unique<int>(7)));
  EXPECT_FALSE(handed_out_->set_error({errc::io_error, "too late"}));
  handed_out_.reset();
  EXPECT_EQ(outcome_of(answer), 7);
}

TEST_F(a_promise, carries_an_error) {
  auto answer = ask_waiter();
  handed_out_->set_error({errc::io_error, "no disk"});
  EXPECT_EQ(outcome_of(answer).error().message, "no disk");
}

TEST_F(a_promise, that_is_dropped_fails_its_waiter_at_once) {
  auto answer = ask_waiter();
  auto moved = *std::move(handed_out_);
  handed_out_.reset();
  EXPECT_EQ(outcome_of(answer).error().code, errc::timed_out) << "moving it has not dropped it";
  {
    const auto dropped = std::move(moved);
  }
  EXPECT_EQ(outcome_of(answer).error().code, errc::unavailable);
}

TEST_F(a_promise, may_be_fulfilled_after_its_actor_and_its_system_are_gone) {
  auto answer = ask_waiter();
  env_->system.stop(waiter_, stop_when::now);
  EXPECT_EQ(outcome_of(answer).error().code, errc::unavailable);
  env_.reset();
  EXPECT_TRUE(handed_out_->set_value(std::make_unique<int>(7)));
}

TEST_F(a_promise, that_a_handler_returns_is_fulfilled_by_a_later_message) {
  const auto news = env_->system.spawn<board>("board");
  auto first = env_->system.ask(news, poll{});
  auto second = env_->system.ask(news, poll{});
  news.tell(publish{3});
  EXPECT_EQ(outcome_of(first), 3);
  EXPECT_EQ(outcome_of(second), 3);
}

TEST_F(a_promise, that_a_handler_returns_does_not_lose_its_answer_when_the_actor_stops) {
  std::optional<promise<int>> kept;
  const auto actor = env_->system.spawn<poll>("", [&](auto& self, poll) {
    self.stop();
    return kept.emplace(self).get_awaitable();
  });
  auto answer = env_->system.ask(actor, poll{});
  env_->run();
  EXPECT_TRUE(actor.is_stopped());
  kept->set_value(3);
  EXPECT_EQ(outcome_of(answer), 3);
}

TEST_F(a_promise, delays_a_shutdown_for_half_of_its_timeout_and_is_then_named_in_the_log) {
  auto answer = env_->system.ask(env_->system.spawn<board>("board"), poll{}, 1h);
  const instant start = env_->system.now();
  EXPECT_TRUE(env_->system.shutdown(1min));
  EXPECT_GE(env_->system.now() - start, 30s);
  EXPECT_LT(env_->system.now() - start, 31s);
  EXPECT_EQ(outcome_of(answer).error().code, errc::unavailable);
  EXPECT_EQ(env_->log.values("answers_given_up", "actors"), std::vector<std::string>{"/user/board"});
}

}  // namespace
}  // namespace muster::promise_tests
