#include "muster/actor/coroutine.test.hpp"

#include <optional>

#include "muster/actor/room.hpp"

namespace muster::coroutine_tests {

// With internal linkage, GCC warns about the frame of the coroutine `write_behind` (-Wsubobject-linkage).
struct price {
  using reply = int;
};

namespace {

using ref = actor_ref<std::string>;

/// Runs the same function for each message and for the hooks, which it names in angle brackets. It answers a `price`
/// at once, or never while `keeps_prices` is set.
class scripted : public actor_of<std::string, price> {
 public:
  using script = std::function<void(context&, std::string)>;
  explicit scripted(script act, bool keeps_prices = false) : act_{std::move(act)}, keeps_prices_{keeps_prices} {}

  void on_start(context& self) override { act_(self, "<start>"); }
  void on_drained(context& self) override { act_(self, "<drained>"); }
  void on_stop(context& self) override { act_(self, "<stop>"); }
  void receive(context& self, std::string text) {
    if (text == "throw") throw std::runtime_error{"as requested"};
    act_(self, std::move(text));
  }
  awaitable<int> receive(context& self, price) {
    auto& answer = kept_.emplace_back(self);
    if (!keeps_prices_) answer.set_value(3);
    return answer.get_awaitable();
  }

 private:
  script act_;
  const bool keeps_prices_;
  std::vector<promise<int>> kept_;
};
using scripted_ref = actor_ref<scripted::message_type>;

class life_rules : public coroutines {
 protected:
  static constexpr spawn_options restarting() { return {.on_failure = {supervision::action::restart}}; }

  template <typename T>
  void note(const result<T>& outcome) {
    notes_.emplace_back(outcome ? "ok" : to_string(outcome.error().code));
  }
  /// Spawns a parent that has a child, which has the grandchild `descendant_`. That runs `act` for each message.
  scripted_ref spawn_family(const handler& act, const spawn_options& options, bool keeps_prices = false) {
    const scripted::script child = [this, act](auto& self, const std::string& text) {
      if (text == "<start>") descendant_ = self.template spawn<std::string>("", act);
    };
    const scripted::script parent = [child](auto& self, const std::string& text) {
      if (text == "<start>") self.template spawn<scripted>("", child);
    };
    parent_ = env_.system.spawn<scripted>(options, parent, keeps_prices);
    env_.run();
    return parent_;
  }
  handler ask_parent() {
    return [this](context& self, std::string) -> void { note<int>(co_await self.ask(parent_, price{}, 1h)); };
  }
  bool parent_answers() {
    auto answer = env_.system.ask(parent_, price{}, 1ms);
    env_.advance(1ms);
    return answer.get().has_value();
  }

  scripted_ref parent_;
  ref descendant_;
};

// --- a stop or restart never waits for work that it blocks ---

TEST_F(life_rules, a_restart_does_not_stall_while_a_descendant_asks_the_actor) {
  spawn_family(ask_parent(), restarting()).tell(std::string{"throw"});
  auto of_outsider = env_.system.ask(parent_, price{}, 1h);
  tell(descendant_, {"go"});
  EXPECT_EQ(notes_, texts{"conflict"});
  ASSERT_EQ(of_outsider.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(of_outsider.get(), 3);
}

TEST_F(life_rules, a_restart_does_not_stall_while_a_descendant_asks_the_actor_through_another) {
  const auto broker =
      env_.system.spawn<price>("", [this](auto& self, price) { return self.ask(parent_, price{}, 1h); });
  spawn_family([&](context& self, std::string) -> void { note<int>(co_await self.ask(broker, price{}, 1h)); },
               restarting());
  parent_.tell(std::string{"throw"});
  descendant_.tell("go");
  env_.advance(300ms);
  EXPECT_EQ(notes_, texts{"conflict"});
  EXPECT_TRUE(parent_answers());
}

TEST_F(life_rules, a_restart_does_not_stall_while_a_blocking_call_asks_the_actor) {
  std::future<result<int>> answer;
  const scripted::script act = [&](auto& self, const std::string& text) {
    if (text != "go") return;
    const auto ask = [](actor_system* system, const scripted_ref& to, auto* out, testing::test_system* env) {
      *out = system->ask(to, price{}, 1h);
      (void)env->run_until([&] { return out->wait_for(0s) == std::future_status::ready; }, 1s);  // like `get`
    };
    (void)self.run_blocking(ask, &env_.system, self.self(), &answer, &env_);
    throw std::runtime_error{"after the call"};
  };
  tell(env_.system.spawn<scripted>(restarting(), act), {"go"});
  EXPECT_EQ(answer.get().error().code, errc::conflict);
}

TEST_F(life_rules, a_restart_does_not_stall_while_a_descendant_waits_for_room_in_its_mailbox) {
  spawn_options options = restarting();
  options.mailbox.capacity = 1;
  spawn_family(
      [this](context& self, const std::string&) {
        parent_.tell(std::string{"fills the mailbox"});
        when_room(self, parent_, 1h, [this](const result<void>& room) { note(room); });
      },
      options);
  parent_.tell(std::string{"throw"});
  descendant_.tell("go");
  env_.advance(1ms);
  EXPECT_EQ(notes_, texts{"conflict"});
  EXPECT_TRUE(parent_answers());
}

TEST_F(life_rules, a_restart_wakes_a_descendant_that_already_waits_for_room_behind_another_sender) {
  const auto wait = [this](auto& self, const std::string&) {
    when_room(self, parent_, 1h, [this](const result<void>& room) { note(room); });
  };
  const scripted::script parent = [this, wait](auto& self, const std::string& text) {
    if (text == "<start>") descendant_ = self.template spawn<std::string>("", wait);
    if (text != "fail later") return;
    parent_.tell(std::string{"fills the mailbox"});
    env_.system.spawn<std::string>("", wait).tell("go");
    env_.advance(0ms);
    descendant_.tell("go");
    env_.advance(0ms);
    throw std::runtime_error{"while both wait"};
  };
  spawn_options options = restarting();
  options.mailbox.capacity = 1;
  parent_ = env_.system.spawn<scripted>(options, parent);
  parent_.tell(std::string{"fail later"});
  env_.run();
  EXPECT_EQ(notes_, (texts{"conflict", "ok"}));
}

TEST_F(life_rules, a_stop_does_not_hang_while_a_descendant_waits_for_a_promise_of_the_actor) {
  spawn_family(ask_parent(), {}, /*keeps_prices=*/true);
  tell(descendant_, {"go"});
  env_.system.stop(parent_);
  env_.advance(1s);
  EXPECT_EQ(notes_, texts{"conflict"});
  EXPECT_TRUE(parent_.is_stopped());
}

TEST_F(life_rules, a_parent_that_stops_on_its_last_childs_last_message_sets_no_timer) {
  const auto parent = env_.system.spawn<std::string>("", [this](auto& self, const std::string& text) {
    if (text == "done") return self.stop();
    descendant_ = self.template spawn<std::string>("", [above = self.self()](auto& child, const std::string&) {
      above.tell("done");
      child.stop();
    });
  });
  tell(parent, {"start"});
  const std::uint64_t first_number = env_.system.kernel()->next_unique_number();  // each timer takes a number
  tell(descendant_, {"go"});
  EXPECT_TRUE(parent.is_stopped());
  EXPECT_EQ(env_.system.kernel()->next_unique_number(), first_number + 1);
}

TEST_F(life_rules, a_stop_does_not_hang_while_the_start_keeps_failing) {
  const scripted::script act = [](auto& self, std::string text) -> void {
    if (text != "<start>") co_return;
    co_await self.sleep(1ms);
    throw std::runtime_error{"cannot connect"};
  };
  const auto actor = env_.system.spawn<scripted>({.on_failure = {supervision::action::restart, SIZE_MAX}}, act);
  env_.advance(100ms);
  env_.system.stop(actor);
  env_.advance(100ms);
  EXPECT_TRUE(actor.is_stopped());
}

TEST_F(life_rules, a_stop_does_not_hang_while_the_actor_asks_itself) {
  const scripted::script act = [this](auto& self, std::string text) -> void {
    if (text != "go") co_return;
    co_await self.sleep(1ms);
    note<int>(co_await self.ask(self.self(), price{}, 1h));
  };
  const auto actor = env_.system.spawn<scripted>({.coroutines_max = 2}, act);
  tell(actor, {"go"});
  env_.system.stop(actor);
  env_.advance(1ms);
  EXPECT_EQ(notes_, texts{"unavailable"});
  EXPECT_TRUE(actor.is_stopped());
}

class promise_rules : public life_rules {
 protected:
  /// The actor awaits a promise for "wait", and fulfils it for "release".
  ref spawn_waiter(duration timeout = duration::max()) {
    const handler act = [this, timeout](context& self, std::string text) -> void {
      if (text == "release") co_return void(kept_->set_value());
      note<void>(co_await kept_.emplace(self, timeout).get_awaitable());
    };
    const ref waiter = spawn(act, {.coroutines_max = 2});
    tell(waiter, {"wait"});
    return waiter;
  }
  std::optional<promise<void>> kept_;
};

TEST_F(promise_rules, a_stop_does_not_block_the_message_that_fulfils_a_promise) {
  const ref waiter = spawn_waiter();
  env_.system.stop(waiter);
  tell(waiter, {"release"});
  EXPECT_EQ(notes_, texts{"ok"});
  EXPECT_TRUE(waiter.is_stopped());
}

TEST_F(promise_rules, a_stop_does_not_wait_forever_for_a_promise) {
  const ref waiter = spawn_waiter();
  env_.system.stop(waiter);
  env_.advance(4999ms);
  EXPECT_FALSE(waiter.is_stopped());
  env_.advance(1ms);
  EXPECT_EQ(notes_, texts{"unavailable"});
  EXPECT_TRUE(waiter.is_stopped());
  EXPECT_EQ(env_.log.values("coroutines_destroyed", "count"), texts{"1"});
}

TEST_F(promise_rules, a_stop_does_not_hang_behind_the_only_handler_while_that_awaits_a_promise) {
  const ref waiter =
      spawn([this](context& self, std::string) -> void { note<void>(co_await kept_.emplace(self).get_awaitable()); });
  tell(waiter, {"wait"});
  env_.system.stop(waiter);
  env_.advance(5s);
  EXPECT_EQ(notes_, texts{"unavailable"});
  EXPECT_TRUE(waiter.is_stopped());
}

TEST_F(promise_rules, a_promise_fails_at_its_timeout) {
  spawn_waiter(2s);
  env_.advance(1999ms);
  EXPECT_EQ(notes_, texts{});
  env_.advance(1ms);
  EXPECT_EQ(notes_, texts{"timed_out"});
  EXPECT_FALSE(kept_->set_value());
}

TEST_F(promise_rules, a_returned_promise_answers_its_request_at_its_timeout) {
  std::optional<promise<int>> kept;
  const auto poller =
      env_.system.spawn<price>("", [&](auto& self, price) { return kept.emplace(self, 1s).get_awaitable(); });
  auto answer = env_.system.ask(poller, price{}, 1h);
  env_.advance(1s);
  ASSERT_EQ(answer.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(answer.get().error().message, "the promise was not fulfilled within 1000 ms");
}

// --- a graceful stop finishes accepted work ---

TEST_F(life_rules, a_graceful_stop_does_not_drop_a_callback_or_on_drained) {
  const scripted::script act = [this](auto& self, const std::string& text) {
    notes_.push_back(text);
    if (text != "go") return;
    self.ask(oracle_.ref(), question{}, 1min, [this, &self](const result<std::string>& reply) {
      notes_.push_back(*reply);
      self.call_when_drained();
      self.self().tell(std::string{"late"});
    });
  };
  const auto actor = env_.system.spawn<scripted>("", act);
  actor.tell(std::string{"go"});
  env_.system.stop(actor);
  env_.advance(1s);
  answer(0, "answer");
  EXPECT_EQ(notes_, (texts{"<start>", "go", "answer", "<drained>", "<stop>"}));
}

TEST_F(life_rules, a_callback_that_never_comes_is_dropped_work) {
  tell(
      spawn([this](context& self, const std::string&) { self.ask(oracle_.ref(), question{}, 1h, [](const auto&) {}); }),
      {"go"});
  (void)env_.system.shutdown(10s);
  EXPECT_LT(env_.system.now(), instant{} + 6s);
  EXPECT_EQ(env_.log.values("coroutines_destroyed", "count"), texts{"1"});
  EXPECT_FALSE(env_.system.kernel()->check_nothing_dropped());
}

TEST_F(life_rules, a_coroutine_that_a_shutdown_destroys_is_dropped_work) {
  tell(spawn([](context& self, std::string) -> void { co_await self.sleep(1h); }), {"go"});
  (void)env_.system.shutdown(10s);
  EXPECT_FALSE(env_.system.kernel()->check_nothing_dropped());
}

template <typename M>
awaitable<void> write_behind(actor_context<M>& self, actor_ref<question> store, texts* notes) {
  auto reply = self.ask(store, question{"save"}, 1min);
  co_await reply;
  notes->push_back(*reply);
}

TEST_F(life_rules, a_shutdown_does_not_silently_destroy_the_work_that_follows_an_answer) {
  const auto shop = env_.system.spawn<price>("", [this](auto& self, price) {
    (void)write_behind(self, oracle_.ref(), &notes_);
    return 3;
  });
  (void)env_.system.ask(shop, price{}, 1s);
  env_.advance(2s);
  env_.system.begin_shutdown();
  env_.advance(1s);
  answer(0, "saved");
  EXPECT_EQ(notes_, texts{"saved"});
}

TEST_F(life_rules, a_graceful_stop_during_a_restart_does_not_drop_the_queued_messages) {
  spawn_family([](context& self, std::string) -> void { co_await self.sleep(1s); }, restarting());
  tell(descendant_, {"go"});
  tell(parent_, {"throw", "accepted"});
  env_.system.stop(parent_);
  env_.advance(1s);
  EXPECT_TRUE(parent_.is_stopped());
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(life_rules, a_blocking_call_of_a_stopping_actor_runs_before_the_actor_has_stopped) {
  const scripted::script act = [this](auto& self, const std::string& text) {
    if (text == "quit") self.stop();
    const auto save = [](texts* out, const std::string& what, const any_ref& owner) {
      out->push_back(owner.is_stopped() ? "too late" : what);
    };
    if (text != "<start>") (void)self.run_blocking(save, &notes_, text, any_ref{self.self()});
  };
  for (const stop_when mode : {stop_when::drained, stop_when::now}) {
    const auto actor = env_.system.spawn<scripted>("", act);
    env_.run();
    env_.system.stop(actor, mode);
    env_.run();
  }
  tell(env_.system.spawn<scripted>("", act), {"quit"});
  EXPECT_EQ(notes_, (texts{"<stop>", "<stop>", "quit", "<stop>"}));
}

awaitable<void> throw_later(context& self) {
  co_await self.sleep(1ms);
  throw std::runtime_error{"of a step"};
}

TEST_F(life_rules, an_exception_that_nobody_awaits_is_logged) {
  const handler act = [](context& self, std::string) -> void {
    (void)self.run_blocking([] { throw std::runtime_error{"of a blocking call"}; });
    (void)throw_later(self);
    try {
      co_await self.run_blocking([] { throw std::runtime_error{"caught"}; });
    } catch (const std::runtime_error&) {  // NOLINT(bugprone-empty-catch): a caught exception must not be logged
    }
  };
  tell(spawn(act), {"go"});
  env_.advance(1ms);
  EXPECT_EQ(env_.log.values("function_of_user_failed", "cause"), (texts{"of a blocking call", "of a step"}));
}

// --- backoff ---

TEST_F(life_rules, an_actor_is_not_overloaded_for_good_after_a_request_has_caused_its_backoff) {
  struct divide {
    using reply = int;
    int divisor{1};
  };
  const auto divider = env_.system.spawn<divide>({.on_failure = {.backoff = 3s}}, [](divide wanted) {
    if (wanted.divisor == 0) throw std::domain_error{"division by zero"};
    return 6 / wanted.divisor;
  });
  (void)env_.system.ask(divider, divide{0});
  env_.advance(4s);
  auto answer = env_.system.ask(divider, divide{2}, 500ms);
  env_.advance(1ms);
  EXPECT_EQ(answer.get(), 3);
}

TEST_F(life_rules, a_backoff_restarts_the_actor_without_a_limit_unless_one_is_set) {
  const scripted::script idle = [](auto&, const std::string&) {};
  const auto unlimited = env_.system.spawn<scripted>({.on_failure = {.backoff = 1ms}}, idle);
  const auto limited = env_.system.spawn<scripted>({.on_failure = {.restarts_max = 10, .backoff = 1ms}}, idle);
  const auto without_backoff = env_.system.spawn<scripted>(restarting(), idle);
  for (const auto& actor : {unlimited, limited, without_backoff}) tell(actor, texts(11, "throw"));
  env_.advance(1s);
  EXPECT_FALSE(unlimited.is_stopped());
  EXPECT_TRUE(limited.is_stopped());
  EXPECT_TRUE(without_backoff.is_stopped());
  EXPECT_FALSE(env_.system.try_spawn<int>({.on_failure = {.backoff = 1ms}}, [only = std::make_unique<int>()](int) {}));
}

}  // namespace
}  // namespace muster::coroutine_tests
