// Tests with many children, watchers and asks. They measure no time; `./dev bench receptionist --only growth` does.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <numeric>
#include <unordered_set>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

/// Records its number when it stops.
class numbered_child : public actor<int> {
 public:
  numbered_child(int number, std::vector<int>& stopped) : number_{number}, stopped_{stopped} {}
  void receive(context& self, int) override { self.stop(); }
  void on_stop(context&) override { stopped_.push_back(number_); }

 private:
  const int number_;
  std::vector<int>& stopped_;
};

class crowd : public ::testing::Test {
 protected:
  /// Lets the parent spawn further children, whose numbers are their positions in `children_`.
  void add_children(int count) {
    parent_.tell(count);
    env_.run();
  }
  static std::vector<int> numbers_below(int limit) {
    std::vector<int> numbers(static_cast<std::size_t>(limit));
    std::iota(numbers.begin(), numbers.end(), 0);
    return numbers;
  }

  std::vector<int> stopped_;
  std::vector<actor_ref<int>> children_;
  test_system env_;
  actor_ref<int> parent_{env_.system.spawn<int>("parent", [this](actor_context<int>& self, int count) {
    for (int i = 0; i < count; ++i) {
      children_.push_back(self.spawn<numbered_child>("", static_cast<int>(children_.size()), std::ref(stopped_)));
    }
  })};
};

TEST_F(crowd, of_children_does_not_stop_in_quadratic_time) {
#ifdef NDEBUG
  constexpr int count = 600'000;  // quadratic time would run into the timeout of ctest
#else
  constexpr int count = 10'000;  // the sanitizers need too much memory for more
#endif
  add_children(count);
  env_.system.stop(parent_);
  env_.run();
  EXPECT_TRUE(parent_.is_stopped());
  EXPECT_TRUE(stopped_ == numbers_below(count)) << "the oldest child stops first";
}

TEST_F(crowd, of_children_keeps_its_order_when_the_first_the_last_and_another_have_left) {
  add_children(5);
  for (const std::size_t index : {4U, 0U, 2U}) children_[index].tell(0);
  add_children(1);
  env_.system.stop(parent_);
  env_.run();
  EXPECT_EQ(stopped_, (std::vector{4, 0, 2, 1, 3, 5}));
  EXPECT_TRUE(parent_.is_stopped());
}

/// Returns the order in which 100 watchers learn that their target has stopped.
std::vector<int> order_of_watchers(test_system& env) {
  std::vector<int> order;
  const auto target = env.system.spawn<int>("target", [](int) {});
  for (int number = 1; number <= 100; ++number) {
    const auto watcher = env.system.spawn<int>("", [&order, target, number](actor_context<int>& self, int message) {
      message == 0 ? self.watch(target, number) : order.push_back(message);
    });
    watcher.tell(0);
  }
  env.run();
  env.system.stop(target);
  env.run();
  return order;
}

TEST_F(crowd, of_watchers_is_not_notified_in_another_order_in_each_run) {
  // Both systems exist at once, so their actors lie at different addresses.
  test_system first;
  test_system second;
  const auto order = order_of_watchers(first);
  EXPECT_EQ(order.size(), 100U);
  EXPECT_EQ(order_of_watchers(second), order);
}

TEST_F(crowd, of_addresses_by_path_on_one_node_does_not_share_one_hash) {
  std::unordered_set<std::size_t> hashes;
  for (int number = 0; number < 100; ++number) {
    const actor_address address{{"a", node_incarnation{1}}, fmt::format("/user/{}", number), any_incarnation};
    hashes.insert(std::hash<actor_address>{}(address));
  }
  EXPECT_EQ(hashes.size(), 100U);
}

TEST_F(crowd, of_open_asks_fails_oldest_first_when_the_system_stops) {
  std::vector<int> failed;
  test_system other{"other"};
  const probe<actor_ref<int>> silent{other.system};
  for (const int number : numbers_below(100)) {
    actor_kernel::ask<int>(env_.system.kernel(), silent.ref(), std::identity{}, std::chrono::hours{1},
                           [&failed, number](const result<int>&) { failed.push_back(number); });
  }
  EXPECT_TRUE(env_.system.shutdown(std::chrono::seconds{1}));
  EXPECT_EQ(failed, numbers_below(100));
}

}  // namespace
}  // namespace muster::testing
