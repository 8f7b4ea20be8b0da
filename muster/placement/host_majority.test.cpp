#include "muster/placement/host_majority.hpp"

#include <gmock/gmock.h>

#include "muster/placement/test_hosts.hpp"

namespace muster::placement::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

/// Nodes with the default rule: neither `keep_majority` nor an arbiter. They remove a silent member after 10 s.
class a_majority_of_hosts : public hosts {
 protected:
  void TearDown() override {
    if (expects_one_instance_) {
      EXPECT_EQ(singleton_history_.concurrent_max, 1U);
    }
  }

  /// Cuts the links between the two sides. A side may name nodes that start later.
  void split(const names& left, const names& right) {
    for (const std::string& one : left) {
      for (const std::string& other : right) nodes_.network.cut("at-" + one, "at-" + other);
    }
  }
  void vanish(const std::string& name) {
    nodes_.network.vanish("at-" + name);
    nodes_.kill(name);
  }
  [[nodiscard]] names running_after(duration time) {
    nodes_.run(time);
    return singleton_history_.running_on;
  }

  bool expects_one_instance_{true};
};

TEST_F(a_majority_of_hosts, starts_the_singleton_only_after_the_minority_has_fenced_itself) {
  start_hosts({"A", "B", "C"});
  nodes_.split({"A"});
  EXPECT_EQ(running_after(seconds{15}), names{"B"});
  EXPECT_EQ(singleton_history_.orderly_stops, 0U) << "on_stop could overwrite the successor's data";
  EXPECT_EQ(running_after(seconds{100}), names{"B"});
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"), Contains(HasSubstr("no answer from 'B', 'C'")));
  nodes_.network.heal_all();
  EXPECT_EQ(running_after(seconds{30}), names{"B"});
  nodes_.leave("B");
  nodes_.leave("C");
  EXPECT_EQ(running_after(seconds{1}), names{"A"});
}

TEST_F(a_majority_of_hosts, keeps_its_entities_running_and_takes_over_the_others) {
  start_hosts({"A", "B", "C"});
  const auto send_to_all = [this](const std::string& from) {
    for (int key = 0; key < 30; ++key) carts_.at(from).tell(std::to_string(key), {});
    nodes_.run(seconds{1});
  };
  send_to_all("A");
  const auto before = histories_;
  nodes_.split({"C"});
  for (int round = 0; round < 10; ++round) {
    send_to_all("A");
    send_to_all("C");
  }
  EXPECT_EQ(carts_.at("C").local_count(), 0U);
  for (const auto& [key, now] : histories_) {
    EXPECT_EQ(now.concurrent_max, 1U) << key;
    EXPECT_EQ(now.starts, before.at(key).starts + before.at(key).running_on.count("C")) << key;
  }
}

TEST_F(a_majority_of_hosts, is_the_side_of_the_oldest_host_at_a_tie) {
  start_hosts({"D", "A", "B", "C"});
  nodes_.split({"A", "B"});
  EXPECT_EQ(running_after(seconds{60}), names{"D"});
  EXPECT_EQ(singleton_history_.starts, 1U);
}

TEST_F(a_majority_of_hosts, does_not_count_nodes_that_host_nothing) {
  for (const char* name : {"X", "Y", "Z"}) start_sender(name);
  start_hosts({"A", "B", "C"});
  nodes_.split({"A", "X", "Y", "Z"});
  EXPECT_EQ(running_after(seconds{60}), names{"B"});
}

TEST_F(a_majority_of_hosts, takes_over_from_a_host_that_only_a_caller_still_reaches) {
  start_sender("X");
  start_hosts({"A", "B", "C"});
  split({"A"}, {"B", "C"});
  EXPECT_EQ(running_after(seconds{60}), names{"B"});
  EXPECT_EQ(singletons_.at("X").location().value().name, "B");
}

TEST_F(a_majority_of_hosts, shrinks_with_each_host_that_it_does_without) {
  start_hosts({"E", "D", "A", "B", "C"});
  for (const char* name : {"E", "D", "C", "B"}) {
    vanish(name);
    nodes_.run(seconds{15});
  }
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
}

TEST_F(a_majority_of_hosts, is_not_regained_by_a_minority_that_meets_a_former_host) {
  start_hosts({"A", "B", "C", "D", "E"});
  nodes_.split({"D", "E"});
  nodes_.run(seconds{15});
  nodes_.network.heal_all();
  nodes_.split({"A", "B"});
  EXPECT_EQ(running_after(seconds{60}), names{"A"});
}

TEST_F(a_majority_of_hosts, forms_again_when_two_of_three_separated_hosts_meet) {
  start_hosts({"A", "B", "C"});
  split({"A"}, {"B", "C"});
  split({"B"}, {"C"});
  EXPECT_EQ(running_after(seconds{30}), names{});
  nodes_.network.heal("at-B", "at-C");
  EXPECT_EQ(running_after(seconds{40}).size(), 1U);
}

TEST_F(a_majority_of_hosts, is_not_gained_by_nodes_that_join_the_minority) {
  start_hosts({"A", "B", "C"});
  split({"A", "D", "E", "F"}, {"B", "C"});
  start_hosts({"D"});
  nodes_.run(seconds{30});
  start_hosts({"E", "F"});
  EXPECT_EQ(running_after(seconds{30}), names{"B"});
  nodes_.leave("A");
  EXPECT_EQ(running_after(seconds{30}), names{"B"});
}

TEST_F(a_majority_of_hosts, is_not_gained_by_a_node_that_joins_a_partitioned_caller) {
  start_hosts({"A"});
  start_sender("X");
  nodes_.run(seconds{1});
  split({"A"}, {"X", "B"});
  nodes_.run(seconds{30});
  start_hosts({"B"});
  EXPECT_EQ(running_after(seconds{30}), names{"A"});
}

TEST_F(a_majority_of_hosts, does_not_stop_the_singleton_when_the_cluster_scales_down_to_one) {
  start_hosts({"A", "B", "C", "D"});
  for (const char* name : {"A", "B", "C"}) nodes_.leave(name);
  EXPECT_EQ(running_after(seconds{1}), names{"D"});
  const std::size_t starts = singleton_history_.starts;
  EXPECT_EQ(running_after(seconds{60}), names{"D"});
  EXPECT_EQ(singleton_history_.starts, starts);
}

TEST_F(a_majority_of_hosts, does_not_delay_the_failover_from_a_killed_host_in_a_cluster_of_two) {
  start_hosts({"A", "B"});
  nodes_.kill("A");
  EXPECT_EQ(running_after(milliseconds{100}), names{"B"});
}

TEST_F(a_majority_of_hosts, counts_a_silent_host_until_its_address_refuses_connections) {
  nodes_.settings.membership.removed_horizon = seconds{60};
  start_hosts({"A", "B"});
  nodes_.split({"A"});
  nodes_.kill("A");
  EXPECT_EQ(running_after(seconds{100}), names{});
  nodes_.network.heal_all();
  EXPECT_EQ(running_after(seconds{30}), names{"B"});
}

TEST_F(a_majority_of_hosts, does_without_a_vanished_host_once_a_node_has_taken_its_name) {
  start_hosts({"A", "B"});
  vanish("A");
  EXPECT_EQ(running_after(seconds{60}), names{});
  actor_system other{"shop", {.runs_on = nodes_.executor, .log = nullptr}};
  cluster::options settings = nodes_.settings;
  settings.name = "A";
  settings.seeds = {"at-B"};
  const auto stand_in = cluster::join(
      other, settings,
      {.over = nodes_.network.make_transport("elsewhere", "A"), .wall_clock_ms = nodes_.wall_clock_ms(), .seed = 7});
  nodes_.run(seconds{1});
  stand_in->leave();
  EXPECT_EQ(running_after(seconds{15}), names{"B"});
}

TEST_F(a_majority_of_hosts, starts_anew_when_all_remaining_nodes_restart) {
  start_hosts({"A", "B"});
  vanish("A");
  EXPECT_EQ(running_after(seconds{60}), names{});
  nodes_.kill("B");
  start_hosts({"B"});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
}

TEST_F(a_majority_of_hosts, is_not_stopped_by_a_node_that_remembers_the_cluster_before_its_restart) {
  seeds_ = {"A", "B", "C", "D"};
  start_hosts({"A", "B", "C"});
  nodes_.split({"C"});
  split({"C"}, {"D"});
  vanish("A");
  vanish("B");
  start_hosts({"D"});
  nodes_.run(seconds{20});
  nodes_.network.heal_all();
  nodes_.run(seconds{30});
  nodes_.leave("D");
  EXPECT_EQ(running_after(seconds{1}), names{"C"});
}

TEST_F(a_majority_of_hosts, is_needed_only_once_the_last_host_without_the_rule_has_gone) {
  // Such a host sends the same statuses as one of 0.9.0.
  options_.allows_split_brain = true;
  start_hosts({"A"});
  options_.allows_split_brain = false;
  start_hosts({"B", "C", "D"});
  vanish("B");
  nodes_.leave("A");
  EXPECT_EQ(running_after(seconds{10}), names{"C"});
  EXPECT_EQ(running_after(seconds{30}), names{"C"});
  EXPECT_EQ(singleton_history_.starts, 2U);
  vanish("C");
  EXPECT_EQ(running_after(seconds{60}), names{});
}

TEST_F(a_majority_of_hosts, is_not_needed_while_a_host_does_not_apply_the_rule) {
  start_hosts({"A", "B"});
  options_.allows_split_brain = true;
  start_hosts({"C"});
  vanish("A");
  EXPECT_EQ(running_after(seconds{7}), names{"B"});
}

TEST_F(a_majority_of_hosts, merges_with_a_cluster_that_was_formed_separately) {
  expects_one_instance_ = false;
  seeds_ = {"A", "B", "C"};
  split({"A", "B"}, {"C"});
  start_hosts({"A", "B", "C"});
  ASSERT_EQ(singleton_history_.running_on, (names{"A", "C"}));
  nodes_.network.heal_all();
  EXPECT_EQ(running_after(seconds{20}), names{"A"});
  EXPECT_EQ(singleton_history_.starts, 2U);
  nodes_.split({"A"});
  EXPECT_EQ(running_after(seconds{20}), names{"B"});
}

TEST(a_new_host, does_not_give_the_minority_a_majority_when_a_host_that_it_has_never_met_rejoins) {
  const actor_node old_a{"A", node_incarnation{1}};
  const actor_node b{"B", node_incarnation{2}};
  const actor_node self{"C", node_incarnation{3}};
  const actor_node new_a{"A", node_incarnation{4}};
  host_majority majority{/*allows_split_brain=*/false};
  const auto report_members = [&](const std::vector<actor_node>& nodes) {
    cluster::member_snapshot snapshot;
    snapshot.self = self;
    for (const actor_node& node : nodes) snapshot.members.emplace_back().node = node;
    cluster::lease_update update;
    update.members = std::make_shared<const cluster::member_snapshot>(snapshot);
    update.host_lease_time = seconds{5};
    majority.handle_lease_update(update, instant{});
  };
  const auto gone_after = [&](duration time) {
    majority.advance(instant{} + time);
    return majority.ballot().value_or(host_ballot{}).gone;
  };
  report_members({b, self});
  status of_b{.from = b};
  of_b.announced.ballot = host_ballot{.sets = {host_set{.number = 2, .hosts = {old_a, b}}}};
  majority.handle_status(of_b, instant{});
  majority.advance(instant{});

  // Behind the partition, A may have passed its majority to hosts that neither B nor C knows yet.
  report_members({new_a, b, self});
  EXPECT_EQ(gone_after(seconds{9}), std::set<actor_node>{});
  EXPECT_EQ(gone_after(seconds{10}), std::set{old_a});
}

}  // namespace
}  // namespace muster::placement::testing
