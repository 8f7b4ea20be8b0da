#include "muster/placement/local_actors.hpp"

#include <gtest/gtest.h>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::placement {
namespace {

/// Starts a timer, a child with its own timer, and an ask that times out. `calls` counts the messages that this actor
/// and its child handle, the ask's callback, and this actor's `on_stop`.
class busy_parent final : public actor<int> {
 public:
  explicit busy_parent(int& calls) : calls_{calls} {}

  void on_start(context& self) override {
    const auto child = self.spawn<int>("child", [this](context& child_self, int) {
      ++calls_;
      child_self.after(std::chrono::seconds{2}, 0);
    });
    self.ask<int>(child, [](const auto&) { return 0; }, std::chrono::seconds{3}, [this](const auto&) { ++calls_; });
    self.after(std::chrono::seconds{4}, 0);
  }
  void receive(context&, int) override { ++calls_; }
  void on_stop(context&) override { ++calls_; }

 private:
  int& calls_;
};

TEST(an_expired_lease, stops_an_actor_and_its_child_before_any_timer_or_ask_callback_runs) {
  int calls = 0;
  muster::testing::test_system process;
  region_setup setup;
  setup.kernel = process.system.kernel();
  const auto make = [&](const std::string&) { return std::make_unique<busy_parent>(calls); };
  local_actors actors{setup, make_factory<int, busy_parent>(make), /*region=*/{}};
  const auto lease = std::make_shared<actor_kernel::lease>();
  lease->set_expiry(process.system.now() + std::chrono::seconds{1});
  actors.set_lease(lease);
  ASSERT_TRUE(actors.start(/*slot=*/0, singleton_key));
  process.advance(std::chrono::seconds{5});
  EXPECT_EQ(calls, 1) << "only the ask's request reached the child before the lease expired";
  EXPECT_EQ(process.system.actor_count(), 0U);
}

TEST(a_handoff, does_not_check_the_remaining_actors_again_whenever_one_has_ended) {
  struct sleeper final : actor<int> {
    void on_start(context& self) override { co_await self.sleep(std::chrono::hours{1}); }
    void receive(context&, int) override {}
  };
  muster::testing::test_system process;
  region_setup setup;
  setup.kernel = process.system.kernel();
  setup.kind = layout::entities;
  const auto make = [](const std::string&) { return std::make_unique<sleeper>(); };
  local_actors actors{setup, make_factory<int, sleeper>(make), /*region=*/{}};
  const auto lease = std::make_shared<actor_kernel::lease>();
  lease->set_expiry(instant_never);
  actors.set_lease(lease);
  actors.set_has_successor(true);
  constexpr std::size_t count = 100;
  for (std::size_t key = 0; key < count; ++key) ASSERT_TRUE(actors.start(/*slot=*/0, std::to_string(key)));
  for (int call = 0; call < 600; ++call) {
    EXPECT_FALSE(actors.stop_all(/*slot=*/0));
    process.advance(std::chrono::milliseconds{10});
  }
  EXPECT_EQ(process.system.actor_count(), 0U) << "the handover timeout has stopped them";
  EXPECT_EQ(actors.handoff_checks(), 4 * count) << "once for each of three stages, and once at the deadline";
}

}  // namespace
}  // namespace muster::placement
