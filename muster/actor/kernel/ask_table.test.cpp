#include "muster/actor/kernel/ask_table.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::actor_kernel {
namespace {

using namespace std::chrono_literals;

class open_asks : public ::testing::Test {
 protected:
  /// For each message, it makes one ask with that timeout.
  actor_ref<duration> spawn_asker() {
    return env_.system.spawn<duration>("", [this](actor_context<duration>& self, duration timeout) {
      self.ask<int>(silent_.ref(), std::identity{}, timeout, [this](const result<int>& answer) {
        if (!answer) failed_at_.push_back(env_.system.now().time_since_epoch());
      });
    });
  }
  actor_ref<int> open(const actor_ref<duration>& asker, duration timeout) {
    asker.tell(timeout);
    env_.run();
    return silent_.messages().back();
  }

  std::vector<duration> failed_at_;
  testing::test_system env_;
  testing::probe<actor_ref<int>> silent_{env_.system};
};

TEST_F(open_asks, of_one_actor_time_out_each_at_its_own_time) {
  const auto asker = spawn_asker();
  open(asker, duration::max());
  for (const duration timeout : {5s, 2s, 9s, 2s}) open(asker, timeout);
  env_.advance(1h);
  EXPECT_EQ(failed_at_, (std::vector<duration>{2s, 2s, 5s, 9s}));
}

TEST_F(open_asks, do_not_inherit_the_timer_of_one_that_was_answered) {
  const auto asker = spawn_asker();
  open(asker, 3s).tell(1);
  env_.advance(1s);
  open(asker, 3s);
  env_.advance(9s);
  open(asker, 3s).tell(1);
  env_.advance(10s);
  open(asker, 3s);
  env_.advance(1h);
  EXPECT_EQ(failed_at_, (std::vector<duration>{4s, 23s}));
}

TEST_F(open_asks, do_not_overtake_a_timer_for_the_same_instant) {
  std::vector<int> order;
  const auto asker = [&](actor_context<int>& self, int step) {
    if (step != 0) return order.push_back(step);
    self.ask<int>(silent_.ref(), std::identity{}, 1s, [&](const result<int>&) { order.push_back(1); });
    self.after(1s, 2);
    self.ask<int>(silent_.ref(), std::identity{}, 1s, [&](const result<int>&) { order.push_back(3); });
    self.after(1s, 4);
  };
  env_.system.spawn<int>("", asker).tell(0);
  env_.advance(1s);
  EXPECT_EQ(order, (std::vector{1, 2, 3, 4}));
}

TEST_F(open_asks, time_out_after_their_actor_has_stopped) {
  const auto asker = spawn_asker();
  const auto reply_to = open(asker, 3s);
  env_.system.stop(asker);
  env_.advance(2s);
  EXPECT_FALSE(reply_to.is_stopped());
  env_.advance(1s);
  EXPECT_TRUE(reply_to.is_stopped());
}

TEST_F(open_asks, of_one_actor_share_a_shard_and_those_of_many_use_all_shards) {
  std::set<std::uint64_t> used;
  for (int i = 0; i < 200; ++i) {
    const auto asker = spawn_asker();
    const std::uint64_t first = open(asker, 1s).address().incarnation.value();
    const std::uint64_t second = open(asker, 1s).address().incarnation.value();
    EXPECT_LT(first, second);
    EXPECT_EQ(first % ask_table::shard_count, second % ask_table::shard_count);
    EXPECT_TRUE(env_.system.kernel()->asks().find(first));
    used.insert(first % ask_table::shard_count);
  }
  EXPECT_EQ(used.size(), ask_table::shard_count);
}

TEST_F(open_asks, hold_a_token_until_the_last_of_them_has_ended) {
  for (int i = 1; i <= 10; ++i) open(spawn_asker(), i * 1s);
  const auto token = std::make_shared<int>();
  EXPECT_TRUE(env_.system.kernel()->asks().hold_until_ended(token));
  open(spawn_asker(), 1h);
  env_.advance(9s);
  EXPECT_EQ(token.use_count(), 2);
  env_.advance(1s);
  EXPECT_EQ(token.use_count(), 1);
}

}  // namespace
}  // namespace muster::actor_kernel
