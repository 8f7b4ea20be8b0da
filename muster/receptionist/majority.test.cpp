#include <set>
#include <string>

#include "muster/receptionist/test_receptionists.hpp"

/// With `keep_majority`, the minority side of a network partition soon lists no actors. Listings have the
/// same order on all nodes, so the first actor in the listing can act as the leader.
namespace muster::receptionist::testing {
namespace {

class election : public ::testing::Test {
 protected:
  void start_nodes(std::uint64_t seed, std::size_t count) {
    nodes_ = std::make_unique<receptionists>(seed);
    nodes_->cluster.settings.membership.keep_majority = true;
    nodes_->cluster.settings.membership.majority_delay = seconds{4};
    nodes_->start_all(count);
    // On each node, register one actor named "candidate" under `texts_key`.
    for (std::size_t i = 0; i < count; ++i) nodes_->add(test_cluster::name_of(i), "candidate");
    ASSERT_TRUE(nodes_->cluster.run_until([&] { return nodes_->all_nodes_list(count); }, seconds{2}));
    nodes_->cluster.run(seconds{5});
  }
  /// Returns each node that sees its own actor first in its listing.
  [[nodiscard]] std::set<std::string> leaders() const {
    std::set<std::string> out;
    for (const std::string& name : nodes_->cluster.running()) {
      const auto refs = nodes_->at(name).lookup(texts_key).refs;
      if (!refs.empty() && !refs[0].is_remote()) out.insert(name);
    }
    return out;
  }
  /// Checks that there are never two leaders while the cluster runs for `period`.
  void expect_at_most_one_leader(duration period, std::uint64_t seed) {
    for (duration elapsed{0}; elapsed < period; elapsed += milliseconds{10}) {
      nodes_->cluster.run(milliseconds{10});
      ASSERT_LE(leaders().size(), 1U) << "seed " << seed << ": " << *leaders().begin() << " and "
                                      << *leaders().rbegin();
    }
  }

  std::unique_ptr<receptionists> nodes_;
};

TEST_F(election, never_has_two_leaders_when_a_split_puts_the_leader_on_the_smaller_side) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    start_nodes(seed, /*count=*/5);
    ASSERT_EQ(leaders(), std::set<std::string>{"A"});
    nodes_->cluster.split({"A", "E"});
    expect_at_most_one_leader(seconds{20}, seed);
    EXPECT_EQ(leaders(), std::set<std::string>{"B"}) << "the majority has a new leader, seed " << seed;
    EXPECT_TRUE(nodes_->refs("A").empty());
    nodes_->cluster.network.heal_all();
    expect_at_most_one_leader(seconds{20}, seed);
  }
}

TEST_F(election, has_no_second_leader_when_the_smaller_side_joins_again_during_the_split) {
  start_nodes(/*seed=*/1, /*count=*/5);
  nodes_->cluster.split({"A", "E"});
  expect_at_most_one_leader(seconds{20}, /*seed=*/1);
  nodes_->cluster.join_again("A", {"B", "E"});
  nodes_->cluster.join_again("E", {"A", "B"});
  expect_at_most_one_leader(seconds{10}, /*seed=*/1);
  nodes_->cluster.network.heal_all();
  EXPECT_TRUE(nodes_->cluster.run_until([&] { return nodes_->all_nodes_list(5); }, seconds{60}));
}

TEST_F(election, has_a_new_leader_immediately_when_the_leader_is_killed) {
  start_nodes(/*seed=*/1, /*count=*/5);
  nodes_->kill("A");
  EXPECT_TRUE(nodes_->cluster.run_until([&] { return leaders() == std::set<std::string>{"B"}; }, seconds{1}));
}

TEST_F(election, lists_all_candidates_again_when_a_short_split_heals) {
  start_nodes(/*seed=*/1, /*count=*/5);
  nodes_->cluster.split({"A", "B"});
  expect_at_most_one_leader(seconds{5}, /*seed=*/1);
  nodes_->cluster.network.heal_all();
  expect_at_most_one_leader(seconds{20}, /*seed=*/1);
  EXPECT_TRUE(nodes_->all_nodes_list(5));
  EXPECT_EQ(leaders(), std::set<std::string>{"A"});
}

}  // namespace
}  // namespace muster::receptionist::testing
