// An exception in a function that was given to `offer`, while its other coroutines wait.

#include <gtest/gtest.h>
#include <malloc.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/receptionist/listing_table.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::bad_request_tests {
namespace {

using namespace std::chrono_literals;

struct order {
  using reply = int;
  duration length{0};
  enum class fault : std::uint8_t { none, at_once, after_waiting } throws{fault::none};
};
const service_key<order> order_key{"orders"};

class one_bad_request : public ::testing::Test {
 protected:
  /// Answers with the number of requests that this copy of the function has begun.
  auto counter() {
    return [seen = std::vector<int>{}, token = copies_](auto& self, order wanted) mutable -> awaitable<int> {
      seen.push_back(0);
      if (wanted.throws == order::fault::at_once) throw std::runtime_error{"no number"};
      auto write = self.run_blocking([] {});
      auto work = self.sleep(wanted.length);
      co_await work;
      co_await write;
      if (wanted.throws == order::fault::after_waiting) throw std::runtime_error{"no stock"};
      co_return static_cast<int>(seen.size());
    };
  }
  std::future<result<int>> ask(const actor_ref<order>& target, order wanted) {
    auto answer = env_.system.ask(target, wanted, 1min);
    env_.run();
    return answer;
  }
  /// Returns 0 for an error, and -1 if there is no outcome yet.
  static int value_of(std::future<result<int>>& answer) {
    return answer.wait_for(0s) == std::future_status::ready ? answer.get().value_or(0) : -1;
  }

  const std::shared_ptr<int> copies_{std::make_shared<int>()};
  muster::testing::test_system env_;
  service_host host_{env_.system, nullptr};
};

TEST_F(one_bad_request, does_not_abort_the_open_requests_and_new_ones_get_a_fresh_copy_at_once) {
  const auto shop = host_.offer(order_key, {.coroutines_max = 100}, counter());
  auto open = ask(shop, {2s});
  const long copies_before = copies_.use_count();
  auto bad = ask(shop, {0s, order::fault::at_once});
  auto next = ask(shop, {1ms});
  env_.advance(1s);
  EXPECT_EQ(value_of(bad), 0);
  EXPECT_EQ(value_of(next), 1);
  EXPECT_EQ(value_of(open), -1);
  env_.advance(2s);
  EXPECT_EQ(value_of(open), 2);
  EXPECT_EQ(copies_.use_count(), copies_before) << "the old copy ends with its last coroutine";
}

TEST_F(one_bad_request, of_the_old_copy_leaves_the_new_copy_alone) {
  const auto shop = host_.offer(order_key, {.coroutines_max = 100}, counter());
  auto first_bad = ask(shop, {1s, order::fault::after_waiting});
  auto second_bad = ask(shop, {2s, order::fault::after_waiting});
  auto open = ask(shop, {2s});
  env_.advance(1500ms);
  auto of_new_copy = ask(shop, {1s});
  env_.advance(2s);
  auto last = ask(shop, {1ms});
  env_.advance(1s);
  EXPECT_EQ(
      (std::vector{value_of(first_bad), value_of(second_bad), value_of(open), value_of(of_new_copy), value_of(last)}),
      (std::vector{0, 0, 3, 1, 2}));
  EXPECT_EQ(env_.log.values("actor_failed", "cause").size(), 2U);
}

TEST_F(one_bad_request, stops_a_function_that_cannot_be_copied_only_after_its_open_requests) {
  const auto shop = host_.offer(order_key, {.coroutines_max = 100},
                                [inner = std::make_unique<decltype(counter())>(counter())](auto& self, order wanted) {
                                  return (*inner)(self, wanted);
                                });
  auto open = ask(shop, {2s});
  (void)ask(shop, {0s, order::fault::at_once});
  EXPECT_TRUE(is_safe_to_repeat(ask(shop, {}).get().error()));
  env_.advance(3s);
  EXPECT_EQ(value_of(open), 2);
  EXPECT_TRUE(shop.is_stopped());
}

TEST_F(one_bad_request, leaves_the_new_copy_all_its_places_and_does_not_keep_an_endless_loop_for_ever) {
  const auto shop = host_.offer(order_key, {.coroutines_max = 2}, counter());
  shop.tell({1000h});
  (void)ask(shop, {0s, order::fault::at_once});
  auto first = ask(shop, {1s});
  auto second = ask(shop, {1s});
  env_.advance(1500ms);
  EXPECT_EQ((std::vector{value_of(first), value_of(second)}), (std::vector{2, 2}));
  env_.advance(1min);
  EXPECT_EQ(env_.log.values("coroutines_destroyed", "count"), std::vector<std::string>{"1"});
}

TEST_F(one_bad_request, does_not_make_the_next_request_fail_for_the_name_of_a_child) {
  const auto shop = host_.offer(order_key, {.coroutines_max = 100},
                                [has_child = false](auto& self, order wanted) mutable -> awaitable<int> {
                                  if (!std::exchange(has_child, true)) self.template spawn<int>("helper", [](int) {});
                                  if (wanted.throws == order::fault::at_once) throw std::runtime_error{"no number"};
                                  auto work = self.sleep(wanted.length);
                                  co_await work;
                                  co_return 1;
                                });
  (void)ask(shop, {2s});
  shop.tell({0s, order::fault::at_once});
  auto next = ask(shop, {1ms});
  env_.advance(1s);
  EXPECT_EQ(value_of(next), 1);
}

TEST_F(one_bad_request, does_not_fail_the_open_requests_that_use_a_named_child) {
  const auto serve = [child = actor_ref<order>{}](auto& self, order wanted) mutable -> awaitable<int> {
    if (!child) child = self.template spawn<order>("warehouse", [count = 0](order) mutable { return ++count; });
    if (wanted.throws == order::fault::at_once) throw std::runtime_error{"no number"};
    auto payment = self.sleep(wanted.length);
    co_await payment;
    auto shipping = self.ask(child, wanted);
    co_await shipping;
    co_return *shipping;
  };
  const auto shop = host_.offer(order_key, {.coroutines_max = 100}, serve);
  auto open = ask(shop, {2s});
  const std::size_t actor_count = env_.system.actor_count();
  shop.tell({0s, order::fault::at_once});
  auto next = ask(shop, {1ms});
  env_.advance(1s);
  EXPECT_EQ(value_of(next), 1);
  env_.advance(2s);
  EXPECT_EQ(value_of(open), 1) << "each copy has its own child";
  EXPECT_EQ(env_.system.actor_count(), actor_count);
}

TEST_F(one_bad_request, ends_the_timers_and_children_of_the_old_copy_with_that_copy) {
  std::vector<actor_ref<int>> helpers;
  int ticks = 0;
  const auto shop = host_.offer(order_key, {.coroutines_max = 100}, [&](auto& self, order wanted) -> awaitable<int> {
    if (wanted.throws == order::fault::at_once) throw std::runtime_error{"no number"};
    if (wanted.length == 0s) co_return ++ticks;
    self.every(1s, order{});
    for (const char* name : {"named", ""}) helpers.push_back(self.template spawn<int>(name, [](int) {}));
    auto work = self.sleep(wanted.length);
    co_await work;
    co_return 1;
  });
  (void)ask(shop, {2500ms});
  (void)ask(shop, {0s, order::fault::at_once});
  EXPECT_FALSE(helpers.at(0).is_stopped() || helpers.at(1).is_stopped());
  env_.advance(10s);
  EXPECT_TRUE(helpers.at(0).is_stopped() && helpers.at(1).is_stopped());
  EXPECT_EQ(ticks, 2);
}

TEST_F(one_bad_request, leaves_the_new_copy_its_access_to_the_receptionist) {
  const auto shop = host_.offer(order_key, [this](auto& self, order wanted) {
    if (wanted.throws == order::fault::at_once) throw std::runtime_error{"no number"};
    return self.receptionist() == host_.receptionist() ? 1 : 2;
  });
  (void)ask(shop, {0s, order::fault::at_once});
  auto next = ask(shop, {});
  env_.advance(1s);
  EXPECT_EQ(value_of(next), 1);
}

TEST_F(one_bad_request, that_stops_the_only_actor_of_a_service_makes_the_next_message_a_dead_letter_at_once) {
  host_.offer(order_key, [move_only = std::unique_ptr<int>{}](order) -> int { throw std::runtime_error{"no number"}; });
  env_.run();
  host_.service(order_key).tell({});
  env_.run();
  host_.service(order_key).tell({});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 1U);
}

TEST_F(one_bad_request, that_stops_a_registered_actor_leaves_no_memory_behind) {
  constexpr std::size_t actor_count = 2000;
  const auto bytes_in_use_after_failures = [this] {
    for (std::size_t i = 0; i < actor_count; ++i) {
      const auto shop = host_.offer(
          order_key, [move_only = std::unique_ptr<int>{}](order) -> int { throw std::runtime_error{"no number"}; });
      env_.run();
      shop.tell({});
      env_.advance(1min);
      env_.log.events.clear();
    }
    return ::mallinfo2().uordblks;  // it never changes under a sanitizer, which has its own allocator
  };
  const std::size_t before = bytes_in_use_after_failures();
  EXPECT_LT(bytes_in_use_after_failures(), before + 10 * actor_count);
}

TEST(a_growing_listing_table, returns_all_own_registrations_also_during_a_resize) {
  receptionist::listing_table table{
      {}, std::make_shared<receptionist::snapshot_table>(), gossip::node_id{"own"}, nullptr};
  for (std::size_t count = 1; count <= 100; ++count) {
    table.add_own(any_key{std::to_string(count)}, {gossip::shared_text{"/a"}, /*incarnation=*/1, {}});
    (void)table.poll_notices();
    // Each call finishes the resize, so leave time for one to get halfway.
    if (count % 2 == 0) {
      ASSERT_EQ(table.own_registrations().size(), count);
    }
  }
}

}  // namespace
}  // namespace muster::bad_request_tests
