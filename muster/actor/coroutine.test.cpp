#include "muster/actor/coroutine.test.hpp"

#include <memory>
#include <optional>

namespace muster::coroutine_tests {
namespace {

TEST_F(coroutines, aggregates_and_lambdas_with_long_strings_are_destroyed_once) {
  const auto asker = spawn([this](context& self, std::string text) -> void {
    auto first = co_await self.ask(oracle_.ref(), question{text + "1"}, 1s);
    auto second = co_await self.ask<std::string>(
        oracle_.ref(), [text](auto reply_to) { return question{text + "2", std::move(reply_to)}; }, 1s);
    auto third =
        co_await self.run_blocking([](const question& request) { return request.text; }, question{std::move(text)});
    notes_ = {*first, *second, *third};
  });
  tell(asker, {long_text});
  answer(0, long_text + "a");
  answer(1, long_text + "b");
  EXPECT_EQ(asked(), (texts{long_text + "1", long_text + "2"}));
  EXPECT_EQ(notes_, (texts{long_text + "a", long_text + "b", long_text}));
}

TEST_F(coroutines, several_asks_run_at_once_and_each_has_its_own_outcome) {
  const auto asker = spawn([this](auto& self, auto) -> void {
    std::vector<awaitable<std::string>> replies;
    for (const auto& target : {oracle_.ref(), oracle_.ref(), actor_ref<question>{}}) {
      replies.push_back(self.ask(target, question{long_text}, 1s));
    }
    for (const auto& reply : replies) co_await reply;
    EXPECT_EQ(replies[0].error().code, errc::timed_out);
    EXPECT_THROW(*replies[0], refused);
    EXPECT_FALSE(replies[2]);
    notes_.push_back(*replies[1]);
  });
  tell(asker, {"go"});
  answer(1, "second");
  EXPECT_EQ(notes_, texts{});
  env_.advance(1s);
  EXPECT_EQ(notes_, texts{"second"});
}

TEST_F(coroutines, a_sleep_ends_on_time) {
  const auto sleeper = spawn([this](context& self, std::string text) -> void {
    auto pause = self.sleep(1s);
    co_await pause;
    notes_.push_back(std::move(text));
  });
  tell(sleeper, {"a", "b"});
  env_.advance(1999ms);
  EXPECT_EQ(notes_, texts{"a"});
  env_.advance(1ms);
  EXPECT_EQ(notes_, (texts{"a", "b"}));
}

TEST_F(coroutines, a_blocking_function_passes_on_its_value_or_its_exception) {
  const auto caller = spawn([this](context& self, auto text) -> void {
    auto same = self.run_blocking([](auto pointer) { return pointer; }, std::make_unique<std::string>(text));
    co_await same;
    notes_.push_back(**same);
    auto broken = self.run_blocking([] { throw std::runtime_error{"disk full"}; });
    co_await broken;
    notes_.emplace_back("not reached");
  });
  tell(caller, {long_text});
  EXPECT_EQ(notes_, texts{long_text});
  EXPECT_EQ(failures("cause"), texts{"disk full"});
}

TEST_F(coroutines, a_blocking_call_that_is_stopped_before_it_begins_fails) {
  const auto caller = spawn([this](context& self, auto) -> void {
    auto call = self.run_blocking([] {});
    const auto number = self.self().address().incarnation.value() + 1;
    self.stop(env_.system.find(fmt::format("{}/${}", self.path(), number)), stop_when::now);
    co_await call;
  });
  tell(caller, {"go"});
  EXPECT_EQ(failures("cause"), texts{"the blocking call was cancelled"});
}

awaitable<void> check_slowly(context& self, bool is_valid) {
  auto pause = self.sleep(1s);
  co_await pause;
  if (!is_valid) throw std::runtime_error{"invalid"};
}

awaitable<std::string> checked_text(context& self, question request) {
  if (request.text.empty()) co_return fail(errc::not_found, "no text");
  auto check = check_slowly(self, request.text != "throw");
  co_await check;
  co_return std::move(request.text);
}

TEST_F(coroutines, a_step_passes_on_its_value_its_error_or_its_exception) {
  const auto caller = spawn([this](context& self, std::string text) -> void {
    auto step = checked_text(self, {std::move(text)});
    try {
      co_await step;
      notes_.push_back(step ? *step : step.error().message);
    } catch (const std::runtime_error& exception) {
      notes_.emplace_back(exception.what());
    }
  });
  tell(caller, {long_text, "", "throw"});
  env_.advance(2s);
  EXPECT_EQ(notes_, (texts{long_text, "no text", "invalid"}));
}

TEST_F(coroutines, a_forgotten_co_await_fails_even_if_the_work_is_done) {
  tell(spawn([](context& self, const std::string&) { (void)checked_text(self, {}).outcome(); }), {"go"});
  EXPECT_EQ(failures("cause"), texts{"an awaitable has no outcome yet: co_await it first"});
}

TEST_F(coroutines, the_requests_of_one_actor_may_share_work_but_another_actor_may_not) {
  std::optional<awaitable<void>> pause;
  const handler share = [&](context& self, std::string text) -> void {
    if (!pause) pause = self.sleep(1s);
    co_await *pause;
    notes_.push_back(std::move(text));
  };
  tell(spawn(share, {.coroutines_max = 2}), {"a", "b"});
  tell(spawn(share), {"c"});
  env_.advance(1s);
  EXPECT_EQ(notes_, (texts{"a", "b"}));
  EXPECT_EQ(failures("then"), texts{"stop"});
}

}  // namespace
}  // namespace muster::coroutine_tests
