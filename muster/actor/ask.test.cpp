#include <gtest/gtest.h>

#include <future>
#include <optional>
#include <string>
#include <variant>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

struct question {
  int number{0};
  actor_ref<int> reply_to;
};

class ask : public ::testing::Test {
 protected:
  static auto make_question(int number) {
    return [number](actor_ref<int> reply_to) { return question{number, std::move(reply_to)}; };
  }
  static std::optional<result<int>> result_if_ready(std::future<result<int>>& answer) {
    if (answer.wait_for(0s) != std::future_status::ready) return std::nullopt;
    return answer.get();
  }
  static int ready_value(std::future<result<int>>& answer) { return result_if_ready(answer).value().value(); }

  test_system env_;
  actor_ref<question> doubler_{env_.system.spawn<question>(
      "doubler", [](const question& request) { request.reply_to.tell(request.number * 2); })};
  probe<question> silent_{env_.system, {.name = "silent"}};  // records questions and never answers
};

TEST_F(ask, from_outside_gives_a_future_of_the_answer) {
  auto answer = env_.system.ask<int>(doubler_, make_question(21), 1s);
  EXPECT_FALSE(result_if_ready(answer));
  env_.run();
  EXPECT_EQ(ready_value(answer), 42);
}

TEST_F(ask, takes_the_first_answer_and_makes_later_ones_dead_letters) {
  auto answer = env_.system.ask<int>(silent_.ref(), make_question(1), 1s);
  env_.run();
  const auto reply_to = silent_.messages().at(0).reply_to;
  reply_to.tell(1);
  EXPECT_TRUE(reply_to.is_stopped());
  reply_to.tell(2);
  EXPECT_EQ(ready_value(answer), 1);
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::stopped), 1U);
  EXPECT_EQ(reply_to.try_tell(3).error().code, errc::unavailable);
}

TEST_F(ask, ends_with_timed_out_when_no_answer_comes) {
  auto answer = env_.system.ask<int>(silent_.ref(), make_question(1), 1s);
  env_.advance(999ms);
  EXPECT_FALSE(result_if_ready(answer));
  env_.advance(1ms);
  const auto outcome = result_if_ready(answer);
  ASSERT_TRUE(outcome && !*outcome);
  EXPECT_EQ(outcome->error().code, errc::timed_out);
  EXPECT_TRUE(outcome->error().message.starts_with("no answer from test/user/silent#")) << outcome->error().message;
  EXPECT_TRUE(outcome->error().message.ends_with("within 1000 ms"));
}

TEST_F(ask, fails_when_the_target_has_stopped_and_reply_to_is_dropped) {
  auto answer = env_.system.ask<int>(silent_.ref(), make_question(1), 1h);
  env_.run();
  env_.system.stop(silent_.ref());
  env_.run();
  EXPECT_FALSE(result_if_ready(answer)) << "another actor holds reply_to and may answer";
  (void)silent_.take();  // drops the recorded question, and with it the last `reply_to`
  const auto outcome = result_if_ready(answer);
  ASSERT_TRUE(outcome && !*outcome);
  EXPECT_EQ(outcome->error().code, errc::unavailable);

  auto late_answer = env_.system.ask<int>(silent_.ref(), make_question(1), 1h);
  const auto late_outcome = result_if_ready(late_answer);
  ASSERT_TRUE(late_outcome && !*late_outcome);
  EXPECT_EQ(late_outcome->error().code, errc::unavailable);
  EXPECT_EQ(env_.system.dead_letters().count(), 0U) << "the caller gets an error instead";
}

TEST_F(ask, fails_immediately_for_a_null_ref_or_a_full_mailbox) {
  auto null_answer = env_.system.ask<int>(actor_ref<question>{}, make_question(1), 1h);
  const auto null_outcome = result_if_ready(null_answer);
  ASSERT_TRUE(null_outcome && !*null_outcome);
  EXPECT_EQ(null_outcome->error().code, errc::invalid_argument);

  probe<question> small{env_.system,
                        {.name = "small", .mailbox = {.capacity = 1}}};
  auto first = env_.system.ask<int>(small.ref(), make_question(1), 1h);
  auto second = env_.system.ask<int>(small.ref(), make_question(2), 1h);
  EXPECT_FALSE(result_if_ready(first));
  const auto second_outcome = result_if_ready(second);
  ASSERT_TRUE(second_outcome && !*second_outcome);
  EXPECT_EQ(second_outcome->error().code, errc::limit_exceeded);
}

TEST_F(ask, is_answered_when_the_target_forwards_reply_to_and_stops) {
  const auto front =
      env_.system.spawn<question>("front", [this](actor_context<question>& self, const question& request) {
        silent_.ref().tell(request);
        self.stop();
      });
  auto answer = env_.system.ask<int>(front, make_question(21), 1h);
  env_.run();
  ASSERT_TRUE(front.is_stopped());
  EXPECT_FALSE(result_if_ready(answer));
  silent_.take().at(0).reply_to.tell(42);
  EXPECT_EQ(ready_value(answer), 42);
}

TEST_F(ask, fails_when_the_target_throws_while_handling_the_request) {
  const auto failing = env_.system.spawn<question>("breaks", [](const question&) { throw 1; });
  auto answer = env_.system.ask<int>(failing, make_question(1), 1h);
  env_.run();
  const auto outcome = result_if_ready(answer);
  ASSERT_TRUE(outcome && !*outcome);
  EXPECT_EQ(outcome->error().code, errc::unavailable);
}

TEST_F(ask, from_an_actor_delivers_the_answer_on_the_turn_of_that_actor) {
  struct asker : actor<int> {
    asker(actor_ref<question> target, std::vector<std::string>& replies)
        : target_{std::move(target)}, replies_{replies} {}
    void receive(context& self, int number) override {
      ++received_count_;
      self.ask<int>(target_, make_question(number), 1s, [this, number](const result<int>& answer) {
        replies_.push_back(fmt::format("{}: {} after {}", number,
                                       answer ? std::to_string(*answer) : std::string{to_string(answer.error().code)},
                                       received_count_));
      });
    }
    const actor_ref<question> target_;
    std::vector<std::string>& replies_;
    int received_count_{0};
  };
  std::vector<std::string> replies;
  const auto first_asker = env_.system.spawn<asker>("one", doubler_, std::ref(replies));
  first_asker.tell(1);
  first_asker.tell(2);
  env_.run();
  EXPECT_EQ(replies, (std::vector<std::string>{"1: 2 after 2", "2: 4 after 2"}));

  replies.clear();
  const auto second_asker = env_.system.spawn<asker>("other", silent_.ref(), std::ref(replies));
  second_asker.tell(3);
  env_.advance(1s);
  EXPECT_EQ(replies, std::vector<std::string>{"3: timed_out after 1"});
}

TEST_F(ask, does_not_call_the_callback_after_the_asking_actor_has_stopped) {
  int calls = 0;
  const auto asker = env_.system.spawn<int>("asker", [&](actor_context<int>& self, int) {
    self.ask<int>(doubler_, make_question(1), 1s, [&calls](const result<int>&) { ++calls; });
    self.stop();
  });
  asker.tell(1);
  env_.advance(2s);
  EXPECT_EQ(calls, 0);
}

TEST_F(ask, accepts_an_alternative_of_a_variant_as_the_answer) {
  using reply = std::variant<int, std::string>;
  struct variant_question {
    actor_ref<reply> reply_to;
  };
  const auto responder = env_.system.spawn<variant_question>("clerk", [](const variant_question& request) {
    const actor_ref<std::string> text_ref = request.reply_to;
    text_ref.tell("closed today");
  });
  auto answer = env_.system.ask<reply>(
      responder, [](actor_ref<reply> reply_to) { return variant_question{std::move(reply_to)}; }, 1s);
  env_.run();
  ASSERT_EQ(answer.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(answer.get(), (result<reply>{reply{std::string{"closed today"}}}));
}

TEST_F(ask, fails_when_the_system_shuts_down) {
  auto answer = env_.system.ask<int>(silent_.ref(), make_question(1), 1h);
  // `silent_` keeps the question and its `reply_to` even after it stops. So only the shutdown can end the ask.
  ASSERT_TRUE(env_.system.shutdown(1min));
  const auto outcome = result_if_ready(answer);
  ASSERT_TRUE(outcome && !*outcome);
  EXPECT_EQ(outcome->error().code, errc::unavailable);
  auto late_answer = env_.system.ask<int>(doubler_, make_question(1), 1h);
  EXPECT_TRUE(result_if_ready(late_answer));
}

}  // namespace
}  // namespace muster::testing
