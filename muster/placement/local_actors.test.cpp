#include "muster/placement/local_actors.hpp"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace muster::placement
