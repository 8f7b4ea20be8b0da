#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

/// Records "path: message" for each message. When it stops, it records just "path".
class recorder : public actor<int> {
 public:
  explicit recorder(std::vector<std::string>& lines) : lines_{lines} {}
  void receive(context& self, int message) override { lines_.push_back(fmt::format("{}: {}", self.path(), message)); }
  void on_stop(context& self) override { lines_.push_back(self.path()); }

 private:
  std::vector<std::string>& lines_;
};

TEST(shutdown, drains_user_actors_then_stops_system_actors_newest_first) {
  std::vector<std::string> history;
  test_system env;
  env.system.spawn_system<recorder>("cluster", std::ref(history));
  env.system.spawn_system<recorder>("cluster/receptionist", std::ref(history));
  const auto api = env.system.spawn<recorder>("api", std::ref(history));
  api.tell(1);
  api.tell(2);
  EXPECT_TRUE(env.system.shutdown(1s));
  EXPECT_EQ(history, (std::vector<std::string>{"/user/api: 1", "/user/api: 2", "/user/api",
                                               "/system/cluster/receptionist", "/system/cluster"}));
  EXPECT_TRUE(env.system.has_stopped());
  EXPECT_EQ(env.system.actor_count(), 0U);
  EXPECT_EQ(env.executor->now(), instant{}) << "the shutdown took no virtual time";
}

TEST(shutdown, of_an_empty_system_succeeds_and_may_be_repeated) {
  test_system env;
  EXPECT_TRUE(env.system.shutdown(1s));
  EXPECT_TRUE(env.system.shutdown(1s));
}

TEST(shutdown, refuses_new_top_level_actors_but_allows_children) {
  std::vector<std::string> history;
  test_system env{"test", /*seed=*/{}, {.shutdown_timeout = 0s}};  // so the actors are stopped without settling
  const auto parent = env.system.spawn<int>("parent", [&history](actor_context<int>& self, int) {
    history.emplace_back(self.try_spawn<recorder>("child", std::ref(history)) ? "made" : "refused");
  });
  parent.tell(1);
  env.system.begin_shutdown();
  const auto late = env.system.try_spawn<int>("late", [](int) {});
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, errc::unavailable);
  EXPECT_EQ(late.error().message, "the actor system 'test' is stopping and accepts no new actors");
  env.run();
  EXPECT_TRUE(env.system.has_stopped());
  EXPECT_EQ(history, (std::vector<std::string>{"made", "/user/parent/child"}));
}

TEST(shutdown, drops_queued_messages_when_the_time_for_draining_is_over) {
  test_system env;
  int handled = 0;
  const auto slow = env.system.spawn<int>({.name = "slow", .batch_max = 1}, [&](int) {
    ++handled;
    (void)env.executor->run_until([] { return false; }, env.executor->now() + 1s);  // busy for a second
  });
  for (int i = 0; i < 100; ++i) {
    slow.tell(i);
  }
  EXPECT_TRUE(env.system.shutdown(10s));
  EXPECT_GE(handled, 9);
  EXPECT_LE(handled, 11);
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 100U - static_cast<std::size_t>(handled));
}

TEST(shutdown, stops_system_actors_although_a_user_actor_stays_busy) {
  std::vector<std::string> history;
  test_system env;
  env.system.spawn_system<recorder>("cluster", std::ref(history));
  env.system.spawn_system<recorder>("cluster/receptionist", std::ref(history));
  env.system.spawn<recorder>("api", std::ref(history));
  result<void> outcome;
  // This actor calls `shutdown` itself, so it is busy during the whole shutdown.
  env.system.spawn<int>("busy", [&](int) { outcome = env.system.shutdown(20s); }).tell(1);
  env.run();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().message,
            "in the actor system 'test', 1 of the actors did not stop within 20000 ms: /user/busy");
  EXPECT_EQ(history, (std::vector<std::string>{"/user/api", "/system/cluster/receptionist", "/system/cluster"}));
}

TEST(shutdown, does_not_wait_for_timers_or_backoffs) {
  test_system env;
  const auto restarting = env.system.spawn<int>(
      {.name = "resting", .on_failure = {.on_failure = supervision::action::restart, .backoff = 1h}},
      [](int) { throw std::runtime_error{"rest"}; });
  restarting.tell(1);
  restarting.tell(2);
  env.system.spawn<int>("timed", [](actor_context<int>& self, int) { self.every(1h, 1); }).tell(1);
  env.run();
  EXPECT_TRUE(env.system.shutdown(1s));
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(shutdown, is_run_by_the_destructor_of_the_system) {
  std::vector<std::string> history;
  {
    test_system env;
    env.system.spawn<recorder>("api", std::ref(history)).tell(1);
  }
  EXPECT_EQ(history, (std::vector<std::string>{"/user/api: 1", "/user/api"}));
}

TEST(shutdown, is_followed_by_no_further_write_to_the_log) {
  actor_ref<int> ref;
  test_system env;
  ref = env.system.spawn<int>("kept", [](int) {});
  EXPECT_TRUE(env.system.shutdown(1s));
  const auto event_count = env.log.events.size();
  ref.tell(1);
  env.system.write(event{severity::info, "late"});
  EXPECT_EQ(env.log.events.size(), event_count);
  EXPECT_EQ(env.system.dead_letters().count(), 1U);
}

}  // namespace
}  // namespace muster::testing
