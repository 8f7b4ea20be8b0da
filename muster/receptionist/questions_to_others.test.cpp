#include <cstdint>

#include "muster/receptionist/test_receptionists.hpp"

/// Tests of `ask` with actors on other nodes.
namespace muster::receptionist::testing {
namespace {

struct question {
  static constexpr std::string_view message_name = "test.receptionist.question";
  std::int64_t number{0};
  actor_ref<std::int64_t> reply_to{};
};
inline const service_key<question> question_key{"questions"};

class questions : public ::testing::Test {
 protected:
  questions() { r_.start_all(3); }

  /// Registers an actor on node B, and returns the ref to it that node A looks up.
  template <typename Function>
  actor_ref<question> offer(Function&& function) {
    const auto asked = r_.c.system("B").spawn<question>("", std::forward<Function>(function));
    r_.at("B").tell(register_{question_key, asked});
    EXPECT_TRUE(r_.c.run_until([&] { return !r_.at("A").lookup(question_key).refs.empty(); }, seconds{1}));
    return r_.at("A").lookup(question_key).refs[0];
  }
  std::future<result<std::int64_t>> ask(const actor_ref<question>& target) {
    return r_.c.system("A").ask<std::int64_t>(
        target,
        [](auto to) {
          return question{21, to};
        },
        minutes{1});
  }
  /// Returns nullopt while the ask is pending.
  std::optional<result<std::int64_t>> outcome_within(std::future<result<std::int64_t>>& of, duration bound) {
    const auto is_there = [&] { return of.wait_for(seconds{0}) == std::future_status::ready; };
    return r_.c.run_until(is_there, bound) ? std::optional{of.get()} : std::nullopt;
  }

  receptionists r_;
};

TEST_F(questions, are_answered_when_the_asked_actor_forwards_them_and_stops) {
  muster::testing::probe<question> worker{r_.c.system("B")};
  const auto front = offer([to = worker.ref()](actor_context<question>& self, const question& received) {
    to.tell(received);
    self.stop();
  });
  auto answer = ask(front);
  EXPECT_FALSE(outcome_within(answer, seconds{5}));
  worker.take().at(0).reply_to.tell(42);
  const auto got = outcome_within(answer, seconds{1});
  ASSERT_TRUE(got && *got);
  EXPECT_EQ(**got, 42);
}

TEST_F(questions, fail_immediately_when_the_asked_actor_stops_without_an_answer) {
  const auto rude = offer([](actor_context<question>& self, const question&) { self.stop(); });
  auto answer = ask(rude);
  const auto got = outcome_within(answer, seconds{1});
  ASSERT_TRUE(got && !*got);
  EXPECT_EQ(got->error().code, errc::unavailable);

  auto late = ask(rude);
  const auto refused = outcome_within(late, seconds{1});
  ASSERT_TRUE(refused && !*refused) << "it had stopped before it was asked";
  EXPECT_EQ(refused->error().code, errc::unavailable);
}

TEST_F(questions, to_a_silent_actor_time_out) {
  auto answer = ask(offer([](const question&) {}));
  const auto got = outcome_within(answer, minutes{2});
  ASSERT_TRUE(got && !*got);
  EXPECT_EQ(got->error().code, errc::timed_out);
}

TEST_F(questions, to_a_killed_node_fail_immediately_whether_pending_or_new) {
  muster::testing::probe<question> keeper{r_.c.system("B")};
  const auto far = offer([to = keeper.ref()](const question& received) { to.tell(received); });
  auto waiting = ask(far);
  EXPECT_FALSE(outcome_within(waiting, seconds{1}));
  r_.kill("B");
  const auto lost = outcome_within(waiting, seconds{1});
  ASSERT_TRUE(lost && !*lost);
  EXPECT_EQ(lost->error().code, errc::unavailable);

  auto again = ask(far);
  const auto refused = outcome_within(again, milliseconds{1});
  ASSERT_TRUE(refused && !*refused);
  EXPECT_EQ(far.try_tell({1, {}}).error().code, errc::unavailable);
  auto& letters = r_.c.system("A").dead_letters();
  const auto before = letters.count(dead_letter_reason::unreachable);
  far.tell({2, {}});
  EXPECT_EQ(letters.count(dead_letter_reason::unreachable), before + 1);
}

}  // namespace
}  // namespace muster::receptionist::testing
