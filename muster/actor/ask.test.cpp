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
  static auto about(int number) {
    return [number](actor_ref<int> reply_to) { return question{number, std::move(reply_to)}; };
  }
  static std::optional<result<int>> result_if_ready(std::future<result<int>>& answer) {
    if (answer.wait_for(0s) != std::future_status::ready) return std::nullopt;
    return answer.get();
  }
  static int value_in(std::future<result<int>>& answer) { return result_if_ready(answer).value().value(); }

  test_system t_;
  actor_ref<question> doubler_{
      t_.system.spawn<question>("doubler", [](const question& asked) { asked.reply_to.tell(asked.number * 2); })};
  probe<question> silent_{t_.system, {.name = "silent"}};
};

TEST_F(ask, from_outside_gives_a_future_of_the_answer) {
  auto answer = t_.system.ask<int>(doubler_, about(21), 1s);
  EXPECT_FALSE(result_if_ready(answer));
  t_.run();
  EXPECT_EQ(value_in(answer), 42);
}

TEST_F(ask, takes_the_first_answer_and_makes_later_ones_dead_letters) {
  auto answer = t_.system.ask<int>(silent_.ref(), about(1), 1s);
  t_.run();
  const auto reply_to = silent_.messages().at(0).reply_to;
  reply_to.tell(1);
  EXPECT_TRUE(reply_to.is_stopped());
  reply_to.tell(2);
  EXPECT_EQ(value_in(answer), 1);
  EXPECT_EQ(t_.system.dead_letters().count(dead_letter_reason::stopped), 1U);
  EXPECT_EQ(reply_to.try_tell(3).error().code, errc::unavailable);
}

TEST_F(ask, ends_with_timed_out_when_no_answer_comes) {
  auto answer = t_.system.ask<int>(silent_.ref(), about(1), 1s);
  t_.advance(999ms);
  EXPECT_FALSE(result_if_ready(answer));
  t_.advance(1ms);
  const auto ended = result_if_ready(answer);
  ASSERT_TRUE(ended && !*ended);
  EXPECT_EQ(ended->error().code, errc::timed_out);
  EXPECT_TRUE(ended->error().message.starts_with("no answer from test/user/silent#")) << ended->error().message;
  EXPECT_TRUE(ended->error().message.ends_with("within 1000 ms"));
}

TEST_F(ask, fails_when_the_target_has_stopped_and_reply_to_is_dropped) {
  auto waiting = t_.system.ask<int>(silent_.ref(), about(1), 1h);
  t_.run();
  t_.system.stop(silent_.ref());
  t_.run();
  EXPECT_FALSE(result_if_ready(waiting)) << "another actor holds reply_to and may answer";
  (void)silent_.take();
  const auto stopped_meanwhile = result_if_ready(waiting);
  ASSERT_TRUE(stopped_meanwhile && !*stopped_meanwhile);
  EXPECT_EQ(stopped_meanwhile->error().code, errc::unavailable);

  auto late = t_.system.ask<int>(silent_.ref(), about(1), 1h);
  const auto stopped_before = result_if_ready(late);
  ASSERT_TRUE(stopped_before && !*stopped_before);
  EXPECT_EQ(stopped_before->error().code, errc::unavailable);
  EXPECT_EQ(t_.system.dead_letters().count(), 0U) << "the caller gets an error instead";
}

TEST_F(ask, fails_immediately_for_a_null_ref_or_a_full_mailbox) {
  auto null = t_.system.ask<int>(actor_ref<question>{}, about(1), 1h);
  const auto from_null = result_if_ready(null);
  ASSERT_TRUE(from_null && !*from_null);
  EXPECT_EQ(from_null->error().code, errc::invalid_argument);

  probe<question> small{t_.system,
                        {.name = "small", .mailbox = {.capacity = 1, .when_full = mailbox_options::overflow::refuse}}};
  auto first = t_.system.ask<int>(small.ref(), about(1), 1h);
  auto second = t_.system.ask<int>(small.ref(), about(2), 1h);
  EXPECT_FALSE(result_if_ready(first));
  const auto full = result_if_ready(second);
  ASSERT_TRUE(full && !*full);
  EXPECT_EQ(full->error().code, errc::limit_exceeded);
}

TEST_F(ask, is_answered_when_the_target_forwards_reply_to_and_stops) {
  const auto front = t_.system.spawn<question>("front", [this](actor_context<question>& self, const question& asked) {
    silent_.ref().tell(asked);
    self.stop();
  });
  auto answer = t_.system.ask<int>(front, about(21), 1h);
  t_.run();
  ASSERT_TRUE(front.is_stopped());
  EXPECT_FALSE(result_if_ready(answer));
  silent_.take().at(0).reply_to.tell(42);
  EXPECT_EQ(value_in(answer), 42);
}

TEST_F(ask, fails_when_the_target_throws_while_handling_the_request) {
  const auto breaks = t_.system.spawn<question>("breaks", [](const question&) { throw 1; });
  auto answer = t_.system.ask<int>(breaks, about(1), 1h);
  t_.run();
  const auto ended = result_if_ready(answer);
  ASSERT_TRUE(ended && !*ended);
  EXPECT_EQ(ended->error().code, errc::unavailable);
}

TEST_F(ask, from_an_actor_delivers_the_answer_on_the_turn_of_that_actor) {
  struct asker : actor<int> {
    asker(actor_ref<question> target, std::vector<std::string>& seen) : target_{std::move(target)}, seen_{seen} {}
    void receive(context& self, int number) override {
      ++turns_;
      self.ask<int>(target_, about(number), 1s, [this, number](const result<int>& answer) {
        seen_.push_back(fmt::format("{}: {} after {}", number,
                                    answer ? std::to_string(*answer) : std::string{to_string(answer.error().code)},
                                    turns_));
      });
    }
    const actor_ref<question> target_;
    std::vector<std::string>& seen_;
    int turns_{0};
  };
  std::vector<std::string> seen;
  const auto first_asker = t_.system.spawn<asker>("one", doubler_, std::ref(seen));
  first_asker.tell(1);
  first_asker.tell(2);
  t_.run();
  EXPECT_EQ(seen, (std::vector<std::string>{"1: 2 after 2", "2: 4 after 2"}));

  seen.clear();
  const auto second_asker = t_.system.spawn<asker>("other", silent_.ref(), std::ref(seen));
  second_asker.tell(3);
  t_.advance(1s);
  EXPECT_EQ(seen, std::vector<std::string>{"3: timed_out after 1"});
}

TEST_F(ask, does_not_call_the_callback_after_the_asking_actor_has_stopped) {
  int called = 0;
  const auto asker = t_.system.spawn<int>("asker", [&](actor_context<int>& self, int) {
    self.ask<int>(doubler_, about(1), 1s, [&called](const result<int>&) { ++called; });
    self.stop();
  });
  asker.tell(1);
  t_.advance(2s);
  EXPECT_EQ(called, 0);
}

TEST_F(ask, accepts_an_alternative_of_a_variant_as_the_answer) {
  using reply = std::variant<int, std::string>;
  struct open_question {
    actor_ref<reply> reply_to;
  };
  const auto clerk = t_.system.spawn<open_question>("clerk", [](const open_question& asked) {
    const actor_ref<std::string> words = asked.reply_to;
    words.tell("closed today");
  });
  auto answer = t_.system.ask<reply>(
      clerk, [](actor_ref<reply> reply_to) { return open_question{std::move(reply_to)}; }, 1s);
  t_.run();
  ASSERT_EQ(answer.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(answer.get(), (result<reply>{reply{std::string{"closed today"}}}));
}

TEST_F(ask, fails_when_the_system_shuts_down) {
  auto waiting = t_.system.ask<int>(silent_.ref(), about(1), 1h);
  // The actor keeps `reply_to`, so only the shutdown can end the ask.
  ASSERT_TRUE(t_.system.shutdown(1min));
  const auto ended = result_if_ready(waiting);
  ASSERT_TRUE(ended && !*ended);
  EXPECT_EQ(ended->error().code, errc::unavailable);
  auto late = t_.system.ask<int>(doubler_, about(1), 1h);
  EXPECT_TRUE(result_if_ready(late));
}

}  // namespace
}  // namespace muster::testing
