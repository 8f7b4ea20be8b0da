#include "muster/actor/coroutine.test.hpp"

namespace muster::coroutine_tests {
namespace {

constexpr supervision restarts{.on_failure = supervision::action::restart};

// --- order ---

TEST_F(coroutines, by_default_a_request_ends_before_the_next_begins) {
  tell(spawn_asker(), {"a", "b", "c"});
  EXPECT_EQ(asked(), texts{"a"});
  answer(0, "A");
  EXPECT_EQ(asked(), (texts{"a", "b"}));
  EXPECT_EQ(notes_, (texts{"A", "end of a"}));
}

TEST_F(coroutines, messages_that_are_held_back_fill_the_mailbox_but_the_answer_gets_through) {
  const auto asker = spawn_asker({.mailbox = {.capacity = 2}});
  for (const char* text : {"a", "b", "c"}) tell(asker, {text});
  EXPECT_FALSE(asker.try_tell("d"));
  answer(0, "A");
  EXPECT_TRUE(asker.try_tell("d"));
  EXPECT_FALSE(asker.has_room());
}

TEST_F(coroutines, requests_interleave_up_to_the_limit) {
  tell(spawn_asker({.coroutines_max = 2}), {"a", "b", "c", "d"});
  EXPECT_EQ(asked(), (texts{"a", "b"}));
  answer(1, "B");
  EXPECT_EQ(notes_, (texts{"B", "end of b"}));
  EXPECT_EQ(asked(), (texts{"a", "b", "c"}));
  EXPECT_THROW(spawn_asker({.coroutines_max = 0}), refused);
}

TEST_F(coroutines, a_backlog_is_searched_only_once) {
  tell(spawn_asker({.batch_max = 1}), texts(1000, "a"));
  oracle_.messages().at(0).reply_to.tell("A");
  EXPECT_LT(env_.run(), 10U);
  EXPECT_EQ(asked().size(), 2U);
}

class slow_starter final : public actor<std::string> {
 public:
  explicit slow_starter(texts* notes) : notes_{*notes} {}

  void on_start(context& self) override {
    self.watch(any_ref{}, "notice");
    self.ask<std::string>(
        actor_ref<question>{}, [](const auto&) { return question{}; }, 1s,
        [this](const auto&) { notes_.emplace_back("callback"); });
    self.after(1ms, "timer");
    self.call_when_drained();
    auto pause = self.sleep(1s);
    co_await pause;
    notes_.emplace_back("started");
  }
  void receive(context&, std::string text) override { notes_.push_back(std::move(text)); }
  void on_drained(context&) override { notes_.emplace_back("drained"); }
  // This mistake compiles with a warning, as it did without one in 0.2.0.
#pragma GCC diagnostic push
#ifdef __clang__
#pragma GCC diagnostic ignored "-Wuser-defined-warnings"
#else
#pragma GCC diagnostic ignored "-Wattribute-warning"
#endif
  void on_stop(context& self) override {
    notes_.emplace_back("stops");
    auto pause = self.sleep(0s);
    co_await pause;
    notes_.emplace_back("not reached");
  }
#pragma GCC diagnostic pop

 private:
  texts& notes_;
};

TEST_F(coroutines, everything_waits_for_on_start_even_if_requests_interleave) {
  tell(env_.system.spawn<slow_starter>({.coroutines_max = 5}, &notes_), {"message"});
  env_.advance(1s);
  EXPECT_EQ(notes_, (texts{"started", "message", "notice", "callback", "timer", "drained"}));
}

// --- stops and failures ---

TEST_F(coroutines, on_stop_ends_at_its_first_wait) {
  const auto starter = env_.system.spawn<slow_starter>("", &notes_);
  env_.run();
  env_.system.stop(starter, stop_when::now);
  env_.advance(1min);
  EXPECT_EQ(notes_, texts{"stops"});
}

TEST_F(coroutines, an_immediate_stop_destroys_the_waiting_coroutine) {
  const auto asker = spawn_asker();
  tell(asker, {long_text, "b"});
  env_.system.stop(asker, stop_when::now);
  answer(0, long_text);
  EXPECT_TRUE(asker.is_stopped());
  EXPECT_EQ(notes_, texts{"end of " + long_text});
  EXPECT_EQ(env_.system.dead_letters().count(), 1U);
}

TEST_F(coroutines, an_orderly_stop_finishes_the_earlier_requests_and_begins_no_later_one) {
  for (const std::uint32_t limit : {1U, 5U}) {
    const auto asker = spawn_asker({.coroutines_max = limit});
    tell(asker, {"a", "b"});
    env_.system.stop(asker);
    tell(asker, {"late"});
    answer(0, "A");
    answer(1, "B");
    EXPECT_TRUE(asker.is_stopped());
    EXPECT_EQ(std::exchange(notes_, {}), (texts{"A", "end of a", "B", "end of b"}));
    EXPECT_EQ(oracle_.take().size(), 2U);
  }
}

awaitable<int> sleep_and_stop(context& self) {
  auto pause = self.sleep(1s);
  co_await pause;
  self.stop();
  co_return 0;
}

TEST_F(coroutines, a_handler_does_not_continue_after_its_step_has_stopped_the_actor) {
  const auto stopper = spawn([this](context& self, std::string text) -> void {
    auto step = sleep_and_stop(self);
    co_await step;
    notes_.push_back(std::move(text));
  });
  tell(stopper, {long_text});
  env_.advance(1s);
  EXPECT_TRUE(stopper.is_stopped());
  EXPECT_EQ(notes_, texts{});
}

TEST_F(coroutines, a_shutdown_destroys_a_coroutine_that_waits_too_long) {
  tell(spawn_asker(), {"a"});
  EXPECT_TRUE(env_.system.shutdown(1s));
  EXPECT_EQ(notes_, texts{"end of a"});
}

TEST_F(coroutines, a_restart_destroys_the_other_coroutines_and_keeps_the_messages) {
  tell(spawn_asker({.on_failure = restarts, .coroutines_max = 2}), {"a", "b", "c"});
  answer(1, "throw");
  answer(0, "too late");
  answer(2, "C");
  EXPECT_EQ(notes_, (texts{"end of b", "end of a", "C", "end of c"}));
  EXPECT_EQ(failures("cause"), texts{long_text});
  EXPECT_EQ(failures("doing"), texts{"string"});
}

TEST_F(coroutines, a_failure_does_not_undo_a_stop_that_waits) {
  const auto asker = spawn_asker({.on_failure = restarts, .coroutines_max = 2});
  tell(asker, {"a"});
  env_.system.stop(asker);
  answer(0, "throw");
  EXPECT_TRUE(asker.is_stopped());
}

TEST_F(coroutines, an_exception_before_the_first_wait_goes_to_supervision) {
  const handler throws = [](context&, auto text) -> void {
    if (!text.empty()) throw std::runtime_error{text};
    co_return;
  };
  tell(spawn(throws, {.on_failure = restarts}), {long_text, "", "b"});
  EXPECT_EQ(failures("cause"), (texts{long_text, "b"}));
}

}  // namespace
}  // namespace muster::coroutine_tests
