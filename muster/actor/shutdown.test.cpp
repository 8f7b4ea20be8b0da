#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

/// Records its messages and its stop.
class recorder : public actor<int> {
 public:
  explicit recorder(std::vector<std::string>& lines) : lines_{lines} {}
  void receive(context& self, int message) override { lines_.push_back(fmt::format("{}: {}", self.path(), message)); }
  void on_stop(context& self) override { lines_.push_back(self.path()); }

 private:
  std::vector<std::string>& lines_;
};

TEST(shutdown, drains_user_actors_then_stops_system_actors_newest_first) {
  std::vector<std::string> order;
  test_system t;
  t.system.spawn_system<recorder>("cluster", std::ref(order));
  t.system.spawn_system<recorder>("cluster/receptionist", std::ref(order));
  const auto api = t.system.spawn<recorder>("api", std::ref(order));
  api.tell(1);
  api.tell(2);
  EXPECT_TRUE(t.system.shutdown(1s));
  EXPECT_EQ(order, (std::vector<std::string>{"/user/api: 1", "/user/api: 2", "/user/api",
                                             "/system/cluster/receptionist", "/system/cluster"}));
  EXPECT_TRUE(t.system.has_stopped());
  EXPECT_EQ(t.system.actor_count(), 0U);
  EXPECT_EQ(t.executor->now(), instant{}) << "the shutdown took no virtual time";
}

TEST(shutdown, of_an_empty_system_succeeds_and_may_be_repeated) {
  test_system t;
  EXPECT_TRUE(t.system.shutdown(1s));
  EXPECT_TRUE(t.system.shutdown(1s));
}

TEST(shutdown, refuses_new_top_level_actors_but_allows_children) {
  std::vector<std::string> order;
  test_system t;
  const auto parent = t.system.spawn<int>("parent", [&order](actor_context<int>& self, int) {
    order.emplace_back(self.try_spawn<recorder>("child", std::ref(order)) ? "made" : "refused");
  });
  parent.tell(1);
  t.system.begin_shutdown();
  const auto late = t.system.try_spawn<int>("late", [](int) {});
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, errc::unavailable);
  EXPECT_EQ(late.error().message, "the actor system 'test' is stopping and accepts no new actors");
  t.run();
  EXPECT_TRUE(t.system.has_stopped());
  EXPECT_EQ(order, (std::vector<std::string>{"made", "/user/parent/child"}));
}

TEST(shutdown, drops_queued_messages_when_the_time_for_draining_is_over) {
  test_system t;
  int handled = 0;
  const auto slow = t.system.spawn<int>({.name = "slow", .batch_max = 1}, [&](int) {
    ++handled;
    (void)t.executor->run_until([] { return false; }, t.executor->now() + 1s);
  });
  for (int i = 0; i < 100; ++i) {
    slow.tell(i);
  }
  EXPECT_TRUE(t.system.shutdown(10s));
  EXPECT_GE(handled, 9);
  EXPECT_LE(handled, 11);
  EXPECT_EQ(t.system.dead_letters().count(dead_letter_reason::stopped), 100U - static_cast<std::size_t>(handled));
}

TEST(shutdown, stops_system_actors_although_a_user_actor_stays_busy) {
  std::vector<std::string> order;
  test_system t;
  t.system.spawn_system<recorder>("cluster", std::ref(order));
  t.system.spawn_system<recorder>("cluster/receptionist", std::ref(order));
  t.system.spawn<recorder>("api", std::ref(order));
  result<void> outcome;
  // This actor calls `shutdown` itself, so it is busy during the whole shutdown.
  t.system.spawn<int>("busy", [&](int) { outcome = t.system.shutdown(20s); }).tell(1);
  t.run();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().message,
            "in the actor system 'test', 1 of the actors did not stop within 20000 ms: /user/busy");
  EXPECT_EQ(order, (std::vector<std::string>{"/user/api", "/system/cluster/receptionist", "/system/cluster"}));
}

TEST(shutdown, does_not_wait_for_timers_or_backoffs) {
  test_system t;
  const auto restarting = t.system.spawn<int>(
      {.name = "resting", .on_failure = {.on_failure = supervision::action::restart, .backoff = 1h}},
      [](int) { throw std::runtime_error{"rest"}; });
  restarting.tell(1);
  restarting.tell(2);
  t.system.spawn<int>("timed", [](actor_context<int>& self, int) { self.every(1h, 1); }).tell(1);
  t.run();
  EXPECT_TRUE(t.system.shutdown(1s));
  EXPECT_EQ(t.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(shutdown, is_run_by_the_destructor_of_the_system) {
  std::vector<std::string> order;
  {
    test_system t;
    t.system.spawn<recorder>("api", std::ref(order)).tell(1);
  }
  EXPECT_EQ(order, (std::vector<std::string>{"/user/api: 1", "/user/api"}));
}

TEST(shutdown, is_followed_by_no_further_write_to_the_log) {
  actor_ref<int> kept;
  test_system t;
  kept = t.system.spawn<int>("kept", [](int) {});
  EXPECT_TRUE(t.system.shutdown(1s));
  const auto lines = t.log.events.size();
  kept.tell(1);
  t.system.write(event{severity::info, "late"});
  EXPECT_EQ(t.log.events.size(), lines);
  EXPECT_EQ(t.system.dead_letters().count(), 1U);
}

}  // namespace
}  // namespace muster::testing
