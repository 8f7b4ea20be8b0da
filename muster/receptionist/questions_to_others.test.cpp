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
  questions() { nodes_.start_all(3); }

  /// Registers an actor on node B, and returns the ref to it that node A looks up.
  template <typename Function>
  actor_ref<question> register_on_b(Function&& function) {
    const auto service = nodes_.cluster.system("B").spawn<question>("", std::forward<Function>(function));
    nodes_.at("B").tell(register_{question_key, service});
    EXPECT_TRUE(
        nodes_.cluster.run_until([&] { return !nodes_.at("A").lookup(question_key).refs.empty(); }, seconds{1}));
    return nodes_.at("A").lookup(question_key).refs[0];
  }
  std::future<result<std::int64_t>> ask(const actor_ref<question>& target) {
    return nodes_.cluster.system("A").ask<std::int64_t>(
        target,
        [](auto to) {
          return question{21, to};
        },
        minutes{1});
  }
  /// Returns nullopt if the `ask` is still pending after `timeout`.
  std::optional<result<std::int64_t>> outcome_within(std::future<result<std::int64_t>>& answer, duration timeout) {
    const auto is_ready = [&] { return answer.wait_for(seconds{0}) == std::future_status::ready; };
    return nodes_.cluster.run_until(is_ready, timeout) ? std::optional{answer.get()} : std::nullopt;
  }

  receptionists nodes_;
};

TEST_F(questions, are_answered_when_the_asked_actor_forwards_them_and_stops) {
  muster::testing::probe<question> worker{nodes_.cluster.system("B")};
  const auto forwarder = register_on_b([to = worker.ref()](actor_context<question>& self, const question& received) {
    to.tell(received);
    self.stop();
  });
  auto answer = ask(forwarder);
  EXPECT_FALSE(outcome_within(answer, seconds{5}));
  worker.take().at(0).reply_to.tell(42);
  const auto reply = outcome_within(answer, seconds{1});
  ASSERT_TRUE(reply && *reply);
  EXPECT_EQ(**reply, 42);
}

TEST_F(questions, fail_immediately_when_the_asked_actor_stops_without_an_answer) {
  const auto quitter = register_on_b([](actor_context<question>& self, const question&) { self.stop(); });
  auto answer = ask(quitter);
  const auto reply = outcome_within(answer, seconds{1});
  ASSERT_TRUE(reply && !*reply);
  EXPECT_EQ(reply->error().code, errc::unavailable);

  auto late = ask(quitter);
  const auto refused = outcome_within(late, seconds{1});
  ASSERT_TRUE(refused && !*refused) << "asking an actor that has already stopped must fail, too";
  EXPECT_EQ(refused->error().code, errc::unavailable);
}

TEST_F(questions, to_a_silent_actor_time_out) {
  auto answer = ask(register_on_b([](const question&) {}));
  const auto reply = outcome_within(answer, minutes{2});
  ASSERT_TRUE(reply && !*reply);
  EXPECT_EQ(reply->error().code, errc::timed_out);
}

TEST_F(questions, to_a_killed_node_fail_immediately_whether_pending_or_new) {
  muster::testing::probe<question> worker{nodes_.cluster.system("B")};
  const auto remote = register_on_b([to = worker.ref()](const question& received) { to.tell(received); });
  auto waiting = ask(remote);
  EXPECT_FALSE(outcome_within(waiting, seconds{1}));
  nodes_.kill("B");
  const auto lost = outcome_within(waiting, seconds{1});
  ASSERT_TRUE(lost && !*lost);
  EXPECT_EQ(lost->error().code, errc::unavailable);

  auto retry = ask(remote);
  const auto refused = outcome_within(retry, milliseconds{1});
  ASSERT_TRUE(refused && !*refused);
  EXPECT_EQ(remote.try_tell({1, {}}).error().code, errc::unavailable);
  auto& dead_letter_sink = nodes_.cluster.system("A").dead_letters();
  const auto before = dead_letter_sink.count(dead_letter_reason::unreachable);
  remote.tell({2, {}});
  EXPECT_EQ(dead_letter_sink.count(dead_letter_reason::unreachable), before + 1);
}

}  // namespace
}  // namespace muster::receptionist::testing
