// A node that the others have removed or refused *rejoins*: it becomes a member again, under a new incarnation.
// `view_of("A").rows` holds all registrations that node A knows, and "at-A" is A's address.
#include "muster/cluster/node.hpp"
#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

TEST(node, that_rejoins_from_a_minority_does_not_force_the_majority_to_rejoin) {
  test_cluster cluster;
  cluster.start_all(5);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_joined(); }, seconds{5}));
  cluster.split({"E"});
  cluster.run(cluster.settings.membership.removal_timeout + seconds{10});
  cluster.network.heal_all();
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_same_registrations(); }, minutes{1}));
  cluster.run(seconds{30});
  EXPECT_TRUE(cluster.all_joined());
  for (const auto* const name : {"A", "B", "C", "D"}) {
    EXPECT_EQ(cluster.inspect(name, [](const node_core& core) { return core.counters().rejoins; }), 0U) << name;
  }
  EXPECT_EQ(cluster.inspect("E", [](const node_core& core) { return core.counters().rejoins; }), 1U);
}

TEST(node, partitioned_again_right_after_rejoining_does_not_force_the_others_to_rejoin) {
  test_cluster cluster;
  cluster.start_all(4);
  for (const auto& name : cluster.running()) cluster.add(name, "of " + name);
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_same_registrations(); }, seconds{5}));
  const auto rejoins = [&](const std::string& name) {
    return cluster.inspect(name, [](const node_core& core) { return core.counters().rejoins; });
  };
  cluster.split({"D"});
  cluster.run(cluster.settings.membership.removal_timeout + seconds{10});
  cluster.network.heal_all();
  ASSERT_TRUE(cluster.run_until([&] { return rejoins("D") == 1; }, minutes{1}));
  cluster.split({"D"});
  cluster.run(cluster.settings.reunion_timeout + cluster.settings.membership.removal_timeout + seconds{10});
  EXPECT_EQ(cluster.view_of("D").rows.size(), 1U) << "D has dropped the peers that it did not meet again";
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_same_registrations() && cluster.view_of("D").rows.size() == 4;
      },
      minutes{1}));
  for (const auto* const name : {"A", "B", "C"}) EXPECT_EQ(rejoins(name), 0U) << name;
}

TEST(node, removed_while_alive_rejoins_with_its_registrations) {
  test_cluster cluster;
  cluster.start_all(3);
  cluster.add("C", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  const auto before = cluster.at("C").handle->self();
  cluster.split({"C"});
  cluster.run(cluster.settings.membership.removal_timeout + seconds{10});
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_actor_count("api", 1) && cluster.all_see_same_registrations();
      },
      minutes{1}));
  EXPECT_GT(cluster.at("C").handle->self().incarnation, before.incarnation);
  EXPECT_EQ(cluster.system("C").node(), cluster.at("C").handle->self())
      << "the actor system uses the new incarnation too";
  EXPECT_EQ(cluster.view_of("C").new_identity.back(), cluster.at("C").handle->self());
  EXPECT_EQ(cluster.view_of("A").rows.size(), 1U);
}

TEST(node, partitioned_for_longer_than_removals_are_remembered_is_a_member_again) {
  test_cluster cluster;
  cluster.settings.membership.removed_horizon = seconds{20};
  cluster.start_all(3);
  cluster.add("C", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  cluster.split({"C"});
  cluster.run(cluster.settings.membership.removal_timeout + minutes{2});
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_actor_count("api", 1) && cluster.all_see_same_registrations();
      },
      minutes{2}));
}

TEST(node, reunites_with_a_peer_after_mutual_removal_despite_message_loss) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    test_cluster cluster{seed};
    // Each node's membership protocol remembers only its latest removal. Below, A and B remove each other, and then
    // remove C and D. So A and B accept each other as members again. But the gossip protocol keeps its own, longer
    // list of removed nodes, so each still refuses the other's gossip.
    cluster.settings.membership.removed_max = 1;
    cluster.start_all(4);
    cluster.add("A", "of A");
    cluster.add("B", "of B");
    ASSERT_TRUE(cluster.run_until(
        [&] { return cluster.all_see_actor_count("of A", 1) && cluster.all_see_actor_count("of B", 1); }, seconds{1}));
    cluster.split({"A", "C"});
    cluster.run(cluster.settings.membership.removal_timeout + seconds{5});
    cluster.kill("C");
    cluster.kill("D");
    cluster.run(cluster.settings.membership.removal_timeout + seconds{5});
    EXPECT_EQ(cluster.view_of("A").rows.size(), 1U);
    cluster.network.link_faults.lost_percent = 40;
    cluster.network.heal_all();
    cluster.run(seconds{20});
    cluster.network.link_faults.lost_percent = 0;
    EXPECT_TRUE(cluster.run_until(
        [&] {
          return cluster.all_joined() && cluster.all_see_same_registrations() && cluster.view_of("A").rows.size() == 2;
        },
        minutes{1}))
        << "seed " << seed;
  }
}

TEST(node, rejoins_when_a_member_refuses_its_incarnation) {
  test_cluster cluster;
  cluster.start_all(3);
  cluster.add("C", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  const auto before = cluster.at("C").handle->self();
  cluster.refuse_incarnation(/*target=*/"C", /*sender=*/"A");
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.at("C").handle->self() != before && cluster.all_joined() && cluster.all_see_same_registrations();
      },
      seconds{5}));
  EXPECT_TRUE(cluster.all_see_actor_count("api", 1));
}

TEST(node, that_rejoined_ignores_stale_news_of_an_earlier_incarnation_of_a_peer) {
  test_cluster cluster;
  cluster.start_all(3);
  // Only A learns of C's next incarnation. Then B forces A to rejoin.
  cluster.network.cut("at-B", "at-A");
  cluster.network.cut("at-B", "at-C");
  cluster.kill("C", /*quietly=*/true);
  const auto next = cluster.start("C", {"A"}).handle->self();
  const auto& last_event = cluster.at("A").last_event;
  ASSERT_TRUE(cluster.run_until([&] { return last_event.contains(next); }, milliseconds{300}));
  cluster.network.heal("at-B", "at-A");
  const auto before = cluster.at("A").handle->self();
  cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").handle->self() != before; }, seconds{1}));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::joined; }, seconds{1}));
  cluster.run(milliseconds{200});
  cluster.network.heal_all();
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_same_registrations(); }, seconds{30}));
  EXPECT_TRUE(std::ranges::none_of(cluster.at("A").events, [&](const member_event& event) {
    return event.node == next && event.kind == member_event_kind::removed;
  })) << "B's news of the earlier incarnation is stale";
}

/// Sets up two incarnations of C. The dead one has the higher number, because its clock was ahead. Only A knows the
/// dead one, and only B knows the live one. A then rejoins through B. Returns the live and the dead incarnation.
std::pair<actor_node, actor_node> rejoin_knowing_a_dead_later_incarnation(test_cluster& cluster) {
  cluster.start_all(2);
  cluster.network.cut("at-A", "at-B");
  cluster.network.cut("at-B", "at-C");
  cluster.clock_ahead = std::chrono::hours{1};
  const actor_node dead = cluster.start("C", {"A"}).handle->self();
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("A").last_event.contains(dead); }, seconds{1}));
  cluster.clock_ahead = {};
  cluster.kill("C", /*quietly=*/true);
  cluster.network.heal("at-B", "at-C");
  cluster.network.cut("at-A", "at-C");
  const actor_node alive = cluster.start("C", {"B"}).handle->self();
  cluster.add("C", "api");
  EXPECT_LT(alive.incarnation, dead.incarnation);
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("B").last_event.contains(alive); }, seconds{1}));
  cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::joining; }, seconds{1}));
  cluster.network.heal("at-A", "at-B");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::joined; }, seconds{2}));
  return {alive, dead};
}

TEST(node, that_rejoined_accepts_a_lower_incarnation_of_a_peer_when_the_higher_one_is_removed) {
  test_cluster cluster;
  const auto [alive, dead] = rejoin_knowing_a_dead_later_incarnation(cluster);
  cluster.network.heal_all();
  cluster.run(seconds{1});
  const auto& last_event = cluster.at("A").last_event;
  EXPECT_FALSE(last_event.contains(alive)) << "A ignores the lower incarnation until it has removed the higher one";
  ASSERT_TRUE(cluster.run_until([&, live = alive] { return last_event.contains(live); },
                                cluster.settings.membership.removal_timeout + seconds{4}));
  EXPECT_EQ(last_event.at(dead), member_event_kind::removed);
  EXPECT_EQ(last_event.at(alive), member_event_kind::up);
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_same_registrations() && cluster.all_see_actor_count("api", 1);
      },
      seconds{5}));
}

TEST(node, that_rejoined_accepts_a_lower_incarnation_of_a_peer_even_while_it_is_unreachable) {
  test_cluster cluster;
  const auto [alive, dead] = rejoin_knowing_a_dead_later_incarnation(cluster);
  cluster.run(cluster.settings.membership.removal_timeout - seconds{4});
  cluster.split({"C"});
  const auto& last_event = cluster.at("A").last_event;
  ASSERT_TRUE(cluster.run_until([&, live = alive] { return last_event.contains(live); },
                                cluster.settings.membership.removal_timeout + seconds{4}));
  EXPECT_EQ(last_event.at(dead), member_event_kind::removed);
  EXPECT_EQ(last_event.at(alive), member_event_kind::unreachable);
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_same_registrations() && cluster.all_see_actor_count("api", 1);
      },
      minutes{1}));
}

/// A node that is cut off then serves for 15 s, which is much longer than `reunion_timeout`.
void keep_majority_with_long_lease(test_cluster& cluster) {
  cluster.settings.membership.keep_majority = true;
  cluster.settings.membership.majority_delay = seconds{30};
  cluster.settings.membership.removal_timeout = seconds{60};
}

/// Whether node `name` lets its actors take over the work of node `other`, although that node still serves.
bool takes_over_too_early(test_cluster& cluster, const std::string& name, const std::string& other) {
  const auto other_members = cluster.at(other).handle->members();
  return cluster.at(name).handle->members()->serves && other_members->serves && other_members->phase != phase::ended &&
         cluster.view_of(name).unreachable.contains(other_members->self);
}

/// Cuts off the live incarnation of C about `time` before A accepts it, and runs until A has done so. Returns that
/// incarnation.
actor_node partitioned_lower_incarnation(test_cluster& cluster, duration time) {
  keep_majority_with_long_lease(cluster);
  actor_node alive = rejoin_knowing_a_dead_later_incarnation(cluster).first;
  cluster.network.heal_all();
  cluster.run(cluster.settings.membership.majority_delay + cluster.settings.membership.removal_timeout - time);
  cluster.split({"C"});
  const auto& last_event = cluster.at("A").last_event;
  EXPECT_TRUE(cluster.run_until([&] { return last_event.contains(alive); }, time + seconds{1}));
  cluster.run(milliseconds{10});
  EXPECT_EQ(last_event.at(alive), member_event_kind::unreachable);
  return alive;
}

TEST(node, that_rejoined_does_not_take_over_from_a_lower_incarnation_that_still_serves) {
  test_cluster cluster;
  const actor_node alive = partitioned_lower_incarnation(cluster, seconds{8});
  ASSERT_TRUE(cluster.at("C").handle->members()->serves);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.view_of("A").unreachable.contains(alive); }, minutes{1}));
  EXPECT_FALSE(takes_over_too_early(cluster, "A", "C"));
}

TEST(node, that_rejoined_takes_over_at_once_from_a_lower_incarnation_that_has_stopped_serving) {
  test_cluster cluster;
  const actor_node alive = partitioned_lower_incarnation(cluster, seconds{50});
  EXPECT_TRUE(cluster.at("A").handle->members()->serves);
  EXPECT_TRUE(cluster.view_of("A").unreachable.contains(alive));
}

TEST(node, that_rejoined_does_not_take_over_from_a_peer_that_serves_on_its_earlier_vote) {
  test_cluster cluster;
  keep_majority_with_long_lease(cluster);
  cluster.start_all(2);
  cluster.run(seconds{40});
  // Only A learns of C, and votes for it. Then A loses C and rejoins through B.
  cluster.network.cut("at-A", "at-B");
  cluster.network.cut("at-B", "at-C");
  const actor_node peer = cluster.start("C", {"A"}).handle->self();
  cluster.run(seconds{1});
  ASSERT_TRUE(cluster.at("C").handle->members()->serves);
  cluster.network.cut("at-A", "at-C");
  cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::joining; }, seconds{1}));
  cluster.network.heal("at-A", "at-B");
  EXPECT_FALSE(cluster.run_until([&] { return takes_over_too_early(cluster, "A", "C"); }, seconds{40}));
  EXPECT_TRUE(cluster.at("A").handle->members()->serves);
  EXPECT_TRUE(cluster.view_of("A").unreachable.contains(peer)) << "A takes over in the end";
}

TEST(node, that_rejoins_during_a_partition_does_not_take_over_from_a_peer_that_still_serves) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    test_cluster cluster{seed};
    keep_majority_with_long_lease(cluster);
    cluster.start_all(5);
    cluster.run(seconds{40});
    cluster.split({"E"});
    cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
    for (const unsigned lost_percent : {30U, 0U, 0U}) {
      cluster.network.link_faults.lost_percent = lost_percent;
      EXPECT_FALSE(cluster.run_until([&] { return takes_over_too_early(cluster, "A", "E"); }, seconds{30}))
          << "seed " << seed;
    }
    EXPECT_GE(cluster.inspect("A", [](const node_core& core) { return core.counters().rejoins; }), 1U);
    EXPECT_TRUE(cluster.at("A").handle->members()->serves) << "A serves in the end, seed " << seed;
  }
}

// Sequence numbers start again with a node's new incarnation. If a message went out under the new incarnation with an
// old sequence number, a later message with that number would be dropped as a duplicate.
TEST(node, that_sends_while_rejoining_loses_no_later_message) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster cluster{seed};
    cluster.start_all(2);
    const muster::testing::probe<test_message> receiver{cluster.system("B")};
    const auto remote = cluster.remote_ref_to("A", receiver.ref());
    for (int i = 0; i < 5; ++i) remote.tell({"early"});
    ASSERT_TRUE(cluster.run_until([&] { return receiver.messages().size() == 5; }, seconds{1}));
    // With these delays, the next message may arrive after B has learned of A's new incarnation.
    cluster.network.link_faults = {.delay_max = milliseconds{20}, .in_order = false};
    const auto before = cluster.at("A").handle->self();
    remote.tell({"meanwhile"});
    cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
    ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").handle->self() != before && cluster.all_joined(); },
                                  seconds{5}));
    for (int i = 0; i < 20; ++i) remote.tell({std::to_string(i)});
    cluster.run(seconds{5});
    std::vector<std::string> texts;
    for (const test_message& message : receiver.messages()) {
      if (message.text != "early" && message.text != "meanwhile") texts.push_back(message.text);
    }
    ASSERT_EQ(texts.size(), 20U) << "seed " << seed;
    for (std::size_t i = 0; i < texts.size(); ++i) EXPECT_EQ(texts[i], std::to_string(i)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace muster::cluster::testing
