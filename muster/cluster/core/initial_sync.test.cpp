#include "muster/cluster/core/initial_sync.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>
#include <variant>

#include "muster/base/prng.hpp"

namespace muster::cluster {
namespace {

/// A node that has just joined a cluster whose members never answer.
class initial_sync_with_silent_members : public ::testing::Test {
 protected:
  void join(int member_count) {
    for (int number = 0; number < member_count; ++number) {
      const auto member = gossip::make_origin("member-" + std::to_string(number), 1);
      registrations_->handle_member_up(member, now_);
      initial_sync_.handle_reachable(member);
    }
    initial_sync_.handle_joined(now_);
    (void)registrations_->poll_ready();
  }

  /// Runs the next round, and returns the members that it has greeted.
  std::set<gossip::origin_id> run_round() {
    now_ = initial_sync_.next_deadline();
    EXPECT_FALSE(initial_sync_.advance(*registrations_, now_));
    std::set<gossip::origin_id> greeted;
    for (const auto& [to, message] : registrations_->poll_ready().messages) {
      if (std::holds_alternative<gossip::greeting>(message)) greeted.insert(to.begin(), to.end());
    }
    return greeted;
  }

 private:
  instant now_{std::chrono::hours{1}};
  prng random_{1};
  const std::unique_ptr<gossip::replicator> registrations_{
      gossip::replicator::make({}, gossip::make_origin("self", 1), random_, now_).value()};
  initial_sync initial_sync_{options{}, /*own_address=*/"self", now_};
};

TEST_F(initial_sync_with_silent_members, greets_each_of_a_few_members_in_every_round) {
  join(/*member_count=*/8);
  for (int round = 0; round < 3; ++round) EXPECT_EQ(run_round().size(), 8U);
}

TEST_F(initial_sync_with_silent_members, does_not_flood_a_large_cluster_with_greetings_but_reaches_every_member) {
  join(/*member_count=*/60);
  std::set<gossip::origin_id> all_greeted;
  for (int round = 0; round < 8; ++round) {
    auto greeted = run_round();
    EXPECT_LE(greeted.size(), 8U);
    all_greeted.merge(greeted);
  }
  EXPECT_EQ(all_greeted.size(), 60U);
}

}  // namespace
}  // namespace muster::cluster
