#include "muster/actor/supervision.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

/// Records what the instances of one actor do. Each restart creates a new instance.
struct instance_history {
  int created{0};
  int destroyed{0};
  int stopped{0};
  int failing_starts{0};  ///< the number of instances that will fail to start
  std::vector<int> handled{};
};

/// Records the numbers that it receives, and throws on a negative number.
class fragile : public actor<int> {
 public:
  explicit fragile(instance_history& history) : history_{history} { ++history_.created; }
  ~fragile() override { ++history_.destroyed; }
  void on_start(context&) override {
    if (history_.failing_starts > 0) {
      --history_.failing_starts;
      throw std::runtime_error{"no start"};
    }
  }
  void receive(context&, int message) override {
    if (message < 0) throw std::runtime_error{fmt::format("cannot take {}", message)};
    history_.handled.push_back(message);
  }
  void on_stop(context&) override { ++history_.stopped; }

 private:
  instance_history& history_;
};

spawn_options restart_options(std::size_t restarts_max = 10, duration backoff = 0s) {
  return {.name = "fragile",
          .on_failure = {.on_failure = supervision::action::restart,
                         .restarts_max = restarts_max,
                         .window = 1min,
                         .backoff = backoff}};
}

TEST(supervision, stops_a_failed_actor_and_turns_its_queued_messages_into_dead_letters) {
  instance_history history;
  test_system env;
  const auto ref = env.system.spawn<fragile>("fragile", std::ref(history));
  ref.tell(1);
  ref.tell(-1);
  ref.tell(2);
  env.run();
  EXPECT_EQ(history.handled, std::vector{1});
  EXPECT_EQ(history.stopped, 1);
  EXPECT_EQ(history.destroyed, 1);
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(supervision, logs_a_failure_with_path_type_cause_and_consequence) {
  instance_history history;
  test_system env;
  env.system.spawn<fragile>("fragile", std::ref(history)).tell(-7);
  env.run();
  EXPECT_EQ(env.log.values("actor_failed", "actor"), std::vector<std::string>{"test/user/fragile#1"});
  EXPECT_EQ(env.log.values("actor_failed", "cause"), std::vector<std::string>{"cannot take -7"});
  EXPECT_EQ(env.log.values("actor_failed", "then"), std::vector<std::string>{"stop"});
  EXPECT_NE(env.log.values("actor_failed", "type").at(0).find("fragile"), std::string::npos);
  EXPECT_EQ(env.log.values("actor_failed", "doing"), std::vector<std::string>{"int"});
}

TEST(supervision, treats_any_thrown_type_as_a_failure) {
  test_system env;
  const auto ref = env.system.spawn<int>("odd", [](int message) { throw message; });
  ref.tell(1);
  env.run();
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.log.values("actor_failed", "cause"),
            std::vector<std::string>{"an exception that is not a std::exception"});
}

TEST(supervision, restart_keeps_the_ref_and_the_queued_messages) {
  instance_history history;
  test_system env;
  const auto ref = env.system.spawn<fragile>(restart_options(), std::ref(history));
  for (const int message : {1, -1, 2, -2, 3}) {
    ref.tell(message);
  }
  env.run();
  EXPECT_EQ(history.handled, (std::vector{1, 2, 3}));
  EXPECT_EQ(history.created, 3);
  EXPECT_EQ(history.destroyed, 2);
  EXPECT_EQ(history.stopped, 0) << "a restart does not call on_stop";
  EXPECT_FALSE(ref.is_stopped());
  EXPECT_EQ(env.system.dead_letters().count(), 0U);
}

TEST(supervision, restarts_a_function_with_its_initial_state) {
  test_system env;
  std::vector<int> counts;
  const auto ref = env.system.spawn<int>(restart_options(), [&counts, count = 0](int message) mutable {
    counts.push_back(++count);
    if (message < 0) throw std::runtime_error{"enough"};
  });
  for (const int message : {1, 1, -1, 1}) {
    ref.tell(message);
  }
  env.run();
  EXPECT_EQ(counts, (std::vector{1, 2, 3, 1}));
}

TEST(supervision, stops_an_actor_that_fails_too_often_within_the_window) {
  instance_history history;
  test_system env;
  const auto ref = env.system.spawn<fragile>(restart_options(/*restarts_max=*/2), std::ref(history));
  for (int i = 0; i < 2; ++i) {
    ref.tell(-1);
  }
  env.run();
  EXPECT_FALSE(ref.is_stopped());
  env.advance(1min);
  for (int i = 0; i < 2; ++i) {
    ref.tell(-1);
  }
  env.run();
  EXPECT_FALSE(ref.is_stopped()) << "the first two failures are outside the window";
  ref.tell(-1);
  env.run();
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.log.values("actor_failed", "then").back(), "stop");
}

TEST(supervision, counts_failed_starts_towards_the_restart_limit) {
  test_system env;
  instance_history history{.failing_starts = 1000};
  const auto ref = env.system.spawn<fragile>(restart_options(/*restarts_max=*/3), std::ref(history));
  ref.tell(1);
  env.run();
  EXPECT_EQ(history.created, 4);
  EXPECT_EQ(history.destroyed, 4);
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(supervision, keeps_messages_and_their_order_during_the_backoff) {
  instance_history history;
  test_system env;
  const auto ref = env.system.spawn<fragile>(restart_options(/*restarts_max=*/10, /*backoff=*/5s), std::ref(history));
  ref.tell(-1);
  ref.tell(1);
  env.run();
  ref.tell(2);
  env.run();
  EXPECT_TRUE(history.handled.empty());
  EXPECT_EQ(history.created, 1);
  env.advance(4s);
  EXPECT_EQ(history.created, 1);
  env.advance(1s);
  EXPECT_EQ(history.created, 2);
  ref.tell(3);
  env.run();
  EXPECT_EQ(history.handled, (std::vector{1, 2, 3}));
}

TEST(supervision, can_stop_an_actor_during_its_backoff) {
  instance_history history;
  test_system env;
  const auto ref = env.system.spawn<fragile>(restart_options(/*restarts_max=*/10, /*backoff=*/5s), std::ref(history));
  ref.tell(-1);
  ref.tell(1);
  env.run();
  env.system.stop(ref);
  env.run();
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(history.stopped, 0) << "there was no instance on which to call on_stop";
  env.advance(1min);
  EXPECT_EQ(history.created, 1);
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(supervision, restart_ends_timers_watches_asks_and_children) {
  test_system env;
  struct fails_with_pending_work : actor<int> {
    explicit fails_with_pending_work(std::vector<int>& received, actor_ref<int> silent)
        : received_{received}, silent_{std::move(silent)} {}
    void on_start(context& self) override {
      self.spawn<int>("child", [](int) {});
      self.watch(silent_, /*notification=*/100);
    }
    void receive(context& self, int message) override {
      received_.push_back(message);
      if (message != 1) return;
      self.every(1s, /*message=*/50);
      self.ask<int>(
          silent_, [](const actor_ref<int>&) { return 1; }, /*timeout=*/1s,
          [this](const result<int>&) { received_.push_back(999); });
      throw std::runtime_error{"now"};
    }
    std::vector<int>& received_;
    const actor_ref<int> silent_;
  };
  std::vector<int> received;
  probe<int> silent{env.system};
  const auto ref = env.system.spawn<fails_with_pending_work>(restart_options(), std::ref(received), silent.ref());
  ref.tell(1);
  env.run();
  env.advance(10s);
  EXPECT_EQ(received, std::vector{1}) << "neither timer nor answer of the first instance reaches the second";
  EXPECT_TRUE(env.system.find("/user/fragile/child")) << "the second instance has a new child of the same name";
  env.system.stop(silent.ref());
  env.run();
  EXPECT_EQ(received, (std::vector{1, 100})) << "only the second instance's watch is still active";
}

TEST(supervision, stops_an_actor_even_if_on_stop_throws) {
  test_system env;
  struct throwing : actor<int> {
    void receive(context&, int) override {}
    void on_stop(context&) override { throw std::runtime_error{"ouch"}; }
  };
  const auto ref = env.system.spawn<throwing>("throwing");
  env.run();
  env.system.stop(ref);
  env.run();
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.log.values("actor_failed", "cause"), std::vector<std::string>{"ouch"});
}

}  // namespace
}  // namespace muster::testing
