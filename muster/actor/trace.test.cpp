#include "muster/actor/trace.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::trace_tests {
namespace {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

constexpr std::string_view sample = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

trace_context numbered(std::uint64_t span_id) { return {.trace_id = {0, 7}, .span_id = span_id}; }

/// The number of the running code's span, or 0.
std::uint64_t span_here() { return current_trace().value_or(trace_context{}).span_id; }

TEST(a_traceparent, is_read_and_written_as_the_standard_has_it) {
  const auto read = trace_context::parse(fmt::format(" {}\t", sample), "a=1,b=2");
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, (trace_context{{0x4bf92f3577b34da6, 0xa3ce929d0e0e4736}, 0x00f067aa0ba902b7, 1, "a=1,b=2"}));
  EXPECT_EQ(read->traceparent(), sample);
  const auto of_later_version = trace_context::parse(fmt::format("cc{}-more", sample.substr(2)));
  EXPECT_EQ(of_later_version.value().traceparent(), sample);
}

TEST(a_traceparent, that_is_malformed_is_refused) {
  const std::string good{sample};
  for (const std::string& text :
       {std::string{}, good.substr(1), good + "-more", good + "0", "ff" + good.substr(2), "cc" + good.substr(2) + "x",
        "00-4BF9" + good.substr(7), "00-" + std::string(32, '0') + good.substr(35),
        good.substr(0, 36) + std::string(16, '0') + "-01"}) {
    EXPECT_FALSE(trace_context::parse(text)) << text;
  }
}

TEST(a_tracestate, keeps_the_entries_that_fit_and_no_line_break) {
  const auto kept = [](const std::string& state) {
    const trace_scope traced{trace_context{.trace_id = {0, 1}, .span_id = 1, .state = state}};
    return current_trace().value().state;
  };
  const std::string largest = "a=" + std::string(256, 'x') + ",z=" + std::string(251, 'x');
  EXPECT_EQ(kept(largest + ",b=2"), largest);
  EXPECT_EQ(kept(largest + "x"), largest.substr(0, 258));
  EXPECT_EQ(kept("a=1\r\nHost: b"), "");
}

TEST(a_tracestate, that_is_malformed_is_dropped) {
  for (const char* state : {"junk", "a=", "=1", "A=1", "_a=1", "a b=1", "a=1=2", "a=1,a=2", "a=1,junk"}) {
    EXPECT_EQ(trace_context::parse(sample, state).value().state, "") << state;
  }
  EXPECT_EQ(trace_context::parse(sample, "7@shop=a b ,, ot=th:8").value().state, "7@shop=a b ,, ot=th:8");
}

TEST(scopes_that_overlap, leave_no_trace_behind) {
  std::deque<trace_scope> sessions;
  for (std::uint64_t number = 1; number <= 3; ++number) sessions.emplace_back(numbered(number));
  sessions.pop_front();
  EXPECT_EQ(span_here(), 3U);
  sessions.pop_back();
  EXPECT_EQ(span_here(), 2U);
  sessions.clear();
  EXPECT_FALSE(current_trace());
}

TEST(scopes_that_overlap, for_ever_do_not_pile_up) {
  const auto trace = actor_kernel::share(numbered(1));
  std::deque<trace_scope> sessions;
  for (int i = 0; i < 1000; ++i) {
    sessions.emplace_back(trace);
    if (sessions.size() > 3) sessions.pop_front();
  }
  EXPECT_LT(trace->use_count(), 20U);
}

struct work {
  using reply = std::uint64_t;
  std::string what{};
};

class a_trace : public ::testing::Test {
 protected:
  /// It answers with its span.
  actor_ref<work> spawn_worker(const spawn_options& options = {}) {
    return env_.system.spawn<work>(options, [](auto& self, work) -> awaitable<std::uint64_t> {
      auto pause = self.sleep(1s);
      co_await pause;
      co_return span_here();
    });
  }

  std::vector<std::uint64_t> seen_;
  testing::test_system env_;
};

TEST_F(a_trace, can_be_given_to_a_tell_and_an_ask) {
  const auto worker = env_.system.spawn<work>("", [this](const work&) { return seen_.emplace_back(span_here()); });
  worker.tell(numbered(1), {});
  (void)env_.system.ask(numbered(2), worker, work{});
  worker.tell({});
  env_.advance(1s);
  EXPECT_EQ(seen_, (std::vector<std::uint64_t>{1, 2, 0}));
}

TEST_F(a_trace, follows_a_tell_and_no_later_message_or_timer) {
  const auto last = env_.system.spawn<int>("", [this](auto& self, int number) {
    seen_.push_back(span_here());
    if (number == 1) self.after(1s, 3);
  });
  const auto first = env_.system.spawn<int>("", [last](int number) { last.tell(number); });
  {
    const trace_scope traced{numbered(5)};
    first.tell(1);
    const trace_scope untraced{std::nullopt};
    first.tell(2);
  }
  EXPECT_FALSE(current_trace());
  env_.advance(2s);
  EXPECT_EQ(seen_, (std::vector<std::uint64_t>{5, 0, 0}));
}

TEST_F(a_trace, stays_with_each_of_the_coroutines_that_interleave) {
  const auto worker = spawn_worker({.coroutines_max = 10});
  std::vector<std::future<result<std::uint64_t>>> answers;
  for (const std::uint64_t span : {4U, 0U, 6U}) {
    const trace_scope traced{numbered(span)};
    answers.push_back(env_.system.ask(worker, work{}));
  }
  env_.advance(2s);
  for (auto& answer : answers) seen_.push_back(answer.get().value());
  EXPECT_EQ(seen_, (std::vector<std::uint64_t>{4, 0, 6}));
}

awaitable<void> step_with_own_span(actor_context<int>& self, std::vector<std::uint64_t>* seen) {
  const trace_scope traced{numbered(9)};
  for (int i = 0; i < 2; ++i) {
    auto pause = self.sleep(1s);
    co_await pause;
    seen->push_back(span_here());
  }
}

TEST_F(a_trace, of_a_scope_across_co_await_does_not_leak_to_the_caller) {
  const auto actor = env_.system.spawn<int>("", [this](actor_context<int>& self, int) -> void {
    auto step = step_with_own_span(self, &seen_);
    seen_.push_back(span_here());
    co_await step;
    seen_.push_back(span_here());
  });
  const trace_scope traced{numbered(5)};
  actor.tell(1);
  env_.advance(3s);
  EXPECT_EQ(seen_, (std::vector<std::uint64_t>{5, 9, 9, 5}));
}

TEST_F(a_trace, reaches_run_blocking_and_the_callbacks_of_asks) {
  const auto worker = spawn_worker();
  const auto silent = env_.system.spawn<actor_ref<int>>("", [](const actor_ref<int>&) {});
  const auto actor = env_.system.spawn<int>("", [this, silent](actor_context<int>& self, int) -> void {
    self.ask<int>(silent, std::identity{}, 3s, [this](const result<int>&) { seen_.push_back(span_here()); });
    auto blocked = self.run_blocking(&span_here);
    co_await blocked;
    seen_.push_back(*blocked);
  });
  {
    const trace_scope traced{numbered(5)};
    actor.tell(1);
    env_.system.ask(worker, work{}, 5s, [this](const result<std::uint64_t>&) { seen_.push_back(span_here()); });
  }
  env_.advance(5s);
  EXPECT_EQ(seen_, (std::vector<std::uint64_t>{5, 5, 5}));
}

class the_hooks : public ::testing::Test {
 protected:
  texts spans_;
  testing::test_system hooked_{
      "test",
      std::nullopt,
      {.hooks = {.on_start = [](handler_span& span) { span.context.span_id *= 10; },
                 .on_end =
                     [this](const handler_span& span) {
                       spans_.push_back(fmt::format("{}>{} {} {}s {}s {}{}", span.parent_span_id, span.context.span_id,
                                                    span.actor, span.wait_time / 1s, span.handler_time / 1s,
                                                    to_string(span.outcome), current_trace() ? " traced" : ""));
                     }}}};
};

TEST_F(the_hooks, mark_each_traced_handler_once_with_its_times_and_outcome) {
  const auto worker = hooked_.system.spawn<work>(
      {.name = "w", .on_failure = {supervision::action::restart}, .sheds = shedding::expired},
      [](auto& self, work wanted) -> awaitable<std::uint64_t> {
        auto pause = self.sleep(2s);
        co_await pause;
        if (wanted.what == "throw") throw std::runtime_error{"no"};
        if (wanted.what == "fail") co_return fail(errc::not_found, "no");
        co_return span_here();
      });
  const auto ask = [&](std::uint64_t span, std::string what, duration timeout) {
    const trace_scope traced{numbered(span)};
    return hooked_.system.ask(worker, work{std::move(what)}, timeout);
  };
  auto first = ask(1, "", 1min);
  (void)ask(2, "", 1s);
  (void)ask(3, "", 3s);
  (void)ask(4, "fail", 1min);
  (void)ask(5, "throw", 1min);
  (void)ask(0, "", 1min);
  (void)ask(6, "", 1min);
  hooked_.advance(11s);
  hooked_.system.stop(worker, stop_when::now);
  hooked_.run();
  EXPECT_EQ(first.get(), 10U);
  EXPECT_EQ(spans_,
            (texts{"1>10 /user/w 0s 2s handled", "2>20 /user/w 2s 0s expired", "3>30 /user/w 2s 2s late",
                   "4>40 /user/w 4s 2s error", "5>50 /user/w 6s 2s exception", "6>60 /user/w 10s 1s cancelled"}));
}

TEST(a_hook, that_throws_is_logged_and_the_handler_runs) {
  const auto thrower = [](const handler_span&) { throw std::runtime_error{"no exporter"}; };
  testing::test_system env{"test", std::nullopt, {.hooks = {thrower, thrower}}};
  const testing::probe<int> receiver{env.system};
  const trace_scope traced{numbered(1)};
  receiver.ref().tell(1);
  env.run();
  EXPECT_EQ(receiver.messages().size(), 1U);
  EXPECT_EQ(env.log.values("function_of_user_failed", "cause"), (texts{"no exporter", "no exporter"}));
}

}  // namespace
}  // namespace muster::trace_tests
