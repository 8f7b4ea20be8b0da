#include "muster/actor/kernel/handler.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::handler_tests {
namespace {

using namespace std::chrono_literals;

struct deposit {
  int cents{0};
};
struct withdraw {
  using reply = int;
  int cents{0};
};
struct close_books {
  using reply = void;
};
struct audit {
  using reply = std::unique_ptr<std::string>;
  std::string finding;
};
struct old_query {
  actor_ref<int> reply_to{};
};

class account : public actor_of<deposit, withdraw, close_books, audit, old_query> {
 public:
  explicit account(int balance = 0) : balance_{balance} {}

  void receive(deposit paid) { balance_ += paid.cents; }
  result<int> receive(const withdraw& wanted) {
    if (wanted.cents < 0) throw std::range_error{"a negative amount"};
    if (wanted.cents > balance_) return fail(errc::conflict, "only {}", balance_);
    return balance_ -= wanted.cents;
  }
  void receive(context&, close_books) { balance_ = 0; }
  static awaitable<std::unique_ptr<std::string>> receive(context& self, audit request) {
    auto pause = self.sleep(1s);
    co_await pause;
    if (request.finding == "throw") throw std::runtime_error{"the auditor has left"};
    if (request.finding == "fail") co_return fail(errc::not_found, "no books");
    co_return std::make_unique<std::string>(request.finding);
  }
  [[nodiscard]] result<int> receive(const old_query&) const {
    return balance_ >= 0 ? result<int>{balance_} : fail(errc::conflict, "in debt");
  }

 private:
  int balance_;
};

class a_handler : public ::testing::Test {
 protected:
  template <typename Reply>
  result<Reply> outcome_of(std::future<result<Reply>> answer) {
    EXPECT_TRUE(env_.run_until([&] { return answer.wait_for(0s) == std::future_status::ready; }, 1min));
    return answer.get();
  }
  auto ask(const auto& target, auto request) { return outcome_of(env_.system.ask(target, std::move(request))); }

  testing::test_system env_;
};

TEST_F(a_handler, answers_by_return_with_a_value_an_error_or_nothing) {
  const auto savings = env_.system.spawn<account>("savings", 50);
  savings.tell(deposit{50});
  EXPECT_EQ(ask(savings, withdraw{70}), 30);
  EXPECT_EQ(ask(savings, withdraw{70}).error(), (error{errc::conflict, "only 30"}));
  EXPECT_TRUE(ask(savings, close_books{}));
  EXPECT_EQ(ask(savings, old_query{}), 0);
}

TEST_F(a_handler, answers_through_a_ref_for_one_of_its_messages) {
  const actor_ref<withdraw> till = env_.system.spawn<account>("", 5);
  till.tell(withdraw{1});
  EXPECT_EQ(ask(till, withdraw{1}), 3);
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(a_handler, answers_by_co_return_with_a_value_or_an_error) {
  const auto savings = env_.system.spawn<account>("");
  EXPECT_EQ(*ask(savings, audit{"fine"}).value(), "fine");
  EXPECT_EQ(ask(savings, audit{"fail"}).error(), (error{errc::not_found, "no books"}));
}

TEST_F(a_handler, that_throws_fails_the_ask_and_is_supervised) {
  const auto early = env_.system.spawn<account>("early");
  EXPECT_NE(ask(early, withdraw{-1}).error().message.find("a negative amount"), std::string::npos);
  const auto late = env_.system.spawn<account>("late");
  const auto failure = ask(late, audit{"throw"}).error();
  EXPECT_EQ(failure.code, errc::outcome_unknown);
  EXPECT_NE(failure.message.find("the auditor has left"), std::string::npos);
  env_.run();
  EXPECT_TRUE(early.is_stopped());
  EXPECT_TRUE(late.is_stopped());
}

TEST_F(a_handler, takes_one_place_among_the_coroutines_for_each_request) {
  const auto savings = env_.system.spawn<account>({.coroutines_max = 3});
  std::vector<std::future<result<std::unique_ptr<std::string>>>> answers;
  for (const char* finding : {"a", "b", "c", "d"}) answers.push_back(env_.system.ask(savings, audit{finding}));
  env_.advance(1500ms);
  EXPECT_EQ(std::ranges::count(answers, std::future_status::ready, [](auto& one) { return one.wait_for(0s); }), 3);
}

TEST_F(a_handler, that_is_stopped_while_it_waits_fails_the_ask_at_once) {
  const auto savings = env_.system.spawn<account>("");
  auto answer = env_.system.ask(savings, audit{"fine"}, 1h);
  env_.run();
  env_.system.stop(savings, stop_when::now);
  EXPECT_EQ(outcome_of(std::move(answer)).error().code, errc::unavailable);
}

TEST_F(a_handler, may_return_the_ask_of_another_actor) {
  const auto savings = env_.system.spawn<account>("", 10);
  const auto clerk =
      env_.system.spawn<withdraw>("", [savings](auto& self, withdraw wanted) { return self.ask(savings, wanted); });
  EXPECT_EQ(ask(clerk, withdraw{4}), 6);
  EXPECT_EQ(ask(clerk, withdraw{7}).error().message, "only 6");
}

TEST_F(a_handler, that_returns_other_work_is_not_overtaken_by_the_next_request_or_by_a_stop) {
  const auto sleeper = env_.system.spawn<close_books>("", [](auto& self, close_books) { return self.sleep(1s); });
  auto first = env_.system.ask(sleeper, close_books{});
  auto second = env_.system.ask(sleeper, close_books{});
  env_.system.stop(sleeper);
  env_.advance(1500ms);
  EXPECT_EQ(second.wait_for(0s), std::future_status::timeout);
  EXPECT_TRUE(outcome_of(std::move(first)));
  EXPECT_TRUE(outcome_of(std::move(second)));
}

TEST_F(a_handler, that_returns_the_failed_ask_of_a_request_without_a_value_passes_the_error_on) {
  const auto clerk = env_.system.spawn<close_books>(
      "", [](auto& self, close_books request) { return self.ask(actor_ref<close_books>{}, request); });
  EXPECT_EQ(ask(clerk, close_books{}).error().code, errc::invalid_argument);
  EXPECT_FALSE(clerk.is_stopped());
}

TEST_F(a_handler, that_is_restarted_while_it_waits_does_not_leave_its_asker_waiting) {
  const auto savings = env_.system.spawn<account>({.on_failure = {supervision::action::restart}, .coroutines_max = 2});
  auto answer = env_.system.ask(savings, audit{"fine"}, 1h);
  savings.tell(withdraw{-1});
  EXPECT_EQ(outcome_of(std::move(answer)).error().code, errc::unavailable);
}

TEST_F(a_handler, takes_a_message_that_is_called_reply) {
  struct reply {
    int value;
  };
  static_assert(!actor_kernel::names_reply<reply>);
  int seen = 0;
  env_.system.spawn<reply>("", [&](reply got) { return seen = got.value; }).tell({7});
  env_.run();
  EXPECT_EQ(seen, 7);
}

TEST_F(a_handler, logs_the_error_for_a_request_that_was_only_told) {
  env_.system.spawn<account>("").tell(withdraw{1});
  env_.run();
  EXPECT_EQ(env_.log.values("error_not_delivered", "message"), std::vector<std::string>{"only 0"});
}

TEST_F(a_handler, logs_an_error_that_its_reply_to_cannot_take) {
  const testing::probe<int> asker{env_.system};
  env_.system.spawn<account>("", -1).tell(old_query{asker.ref()});
  env_.run();
  EXPECT_EQ(env_.log.values("error_not_delivered", "message"), std::vector<std::string>{"in debt"});
}

TEST_F(a_handler, gets_terminated_as_a_message_or_by_its_hook) {
  struct as_message : actor_of<std::variant<any_ref, terminated>> {
    static void receive(context& self, const any_ref& other) { self.watch(other); }
    static void receive(context& self, const terminated&) { self.stop(); }
  };
  struct by_hook : actor_of<any_ref> {
    static void receive(context& self, const any_ref& other) { self.watch(other); }
    void on_terminated(context& self, const terminated&) override { self.stop(); }
  };
  const any_ref watched = env_.system.spawn<account>("");
  const auto first = env_.system.spawn<as_message>("");
  const auto second = env_.system.spawn<by_hook>("");
  first.tell(watched);
  second.tell(watched);
  env_.run();
  EXPECT_FALSE(first.is_stopped() || second.is_stopped());
  env_.system.stop(watched);
  env_.run();
  EXPECT_TRUE(first.is_stopped() && second.is_stopped());
}

TEST_F(a_handler, is_not_made_of_a_released_function_whose_message_has_a_type_reply) {
  struct get {
    struct reply {
      int value;
    };
    actor_ref<reply> sender;
  };
  const auto store = env_.system.spawn<get>("", [](auto& /*self*/, const get& request) { request.sender.tell({7}); });
  static_assert(std::is_same_v<decltype(store), const actor_ref<get>>);
  EXPECT_EQ(outcome_of(env_.system.ask<get::reply>(store, [](auto to) { return get{to}; }, 1s))->value, 7);
  EXPECT_EQ(ask(store, get{}).error().code, errc::incompatible);
}

TEST_F(a_handler, awaits_temporaries_and_gets_their_values) {
  const auto savings = env_.system.spawn<account>("", 10);
  const auto clerk = env_.system.spawn<audit>("", [savings](auto& self, audit request) -> awaitable<audit::reply> {
    co_await self.sleep(1s);
    auto first = self.ask(savings, withdraw{1});
    const auto second = co_await self.ask(savings, withdraw{100});
    co_await first;
    EXPECT_EQ(*first, 9);
    const auto taken = co_await awaitable{first};
    EXPECT_EQ(*taken, 9);
    EXPECT_THROW((void)*first, std::logic_error);
    EXPECT_THROW((void)*second, refused);
    co_return co_await self.ask(savings, audit{request.finding + second.error().message});
  });
  const std::string long_text(100, 'x');
  EXPECT_EQ(*ask(clerk, audit{long_text}).value(), long_text + "only 9");
}

}  // namespace
}  // namespace muster::handler_tests
