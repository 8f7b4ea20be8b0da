#include "muster/cluster/node.hpp"

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

using kind = member_event_kind;

TEST(node, without_peers_serves_its_own_registrations_immediately) {
  test_cluster c;
  c.start("A");
  c.add("A", "api");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, milliseconds{1}));
  EXPECT_TRUE(c.run_until([&] { return c.at("A").last_phase == phase::joined; }, seconds{1}));
}

class cluster_of : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(nodes, cluster_of, ::testing::Values(3, 5, 10));

TEST_P(cluster_of, shows_a_registration_everywhere_within_one_hop) {
  test_cluster c;
  c.start_all(GetParam());
  c.run(seconds{2});
  c.add("B", "api");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, c.network.link_faults.delay_max + milliseconds{1}));
  c.remove("B", "api");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("api", 0); }, c.network.link_faults.delay_max + milliseconds{1}));
}

TEST_P(cluster_of, forms_one_cluster_when_all_nodes_start_together_with_the_same_seeds) {
  test_cluster c;
  std::vector<std::string> all;
  for (std::size_t i = 0; i < GetParam(); ++i) all.push_back(test_cluster::name_of(i));
  for (const auto& name : all) c.start(name, all);
  for (const auto& name : all) c.add(name, "key of " + name);
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal(); }, seconds{20}));
  EXPECT_EQ(c.view_of("A").all.size(), GetParam());
}

TEST(node, registration_from_before_joining_survives) {
  test_cluster c;
  c.start("A");
  c.add("A", "early");
  c.start("B", {"A"});
  c.add("B", "early");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("early", 2); }, seconds{5}));
}

TEST(node, that_is_killed_becomes_unreachable_immediately_and_is_removed_later) {
  test_cluster c;
  c.start_all(3);
  c.add("C", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  c.kill("C");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("api", 0); }, milliseconds{100}))
      << "connections to it break and new ones are refused";
  EXPECT_EQ(c.view_of("A").all.size(), 1U) << "it is not removed yet";
  EXPECT_TRUE(c.run_until([&] { return c.view_of("A").all.empty() && c.view_of("B").all.empty(); },
                          c.settings.membership.removal_timeout + seconds{5}));
  c.run(milliseconds{1});
  EXPECT_EQ(c.at("A").count(kind::removed, "C"), 1U);
}

TEST(node, that_stops_responding_is_detected_by_probes) {
  test_cluster c;
  c.start_all(3);
  c.add("C", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  c.split({"C"});
  EXPECT_TRUE(c.run_until([&] { return c.view_of("A").reachable_keys().empty(); }, seconds{3}));
}

TEST(node, closes_its_connections_to_a_member_that_becomes_unreachable) {
  std::vector<std::string> closed_by_a;
  test_cluster c;
  c.network.on_disconnect = [&](const std::string& from, const std::string& to) {
    if (from == test_cluster::address_of("A")) closed_by_a.push_back(to);
  };
  c.start_all(3);
  c.run(seconds{2});
  EXPECT_TRUE(closed_by_a.empty());
  c.split({"C"});
  ASSERT_TRUE(c.run_until([&] { return c.at("A").count(kind::unreachable, "C") == 1; }, seconds{10}));
  EXPECT_EQ(closed_by_a, std::vector<std::string>{test_cluster::address_of("C")});
}

TEST(node, restarted_at_the_same_address_is_a_new_member_without_stale_registrations) {
  test_cluster c;
  c.start_all(3);
  c.add("C", "old");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("old", 1); }, seconds{1}));
  const auto before = c.at("C").handle->self();
  c.kill("C", true);
  c.start("C", {"A"});
  c.add("C", "new");
  EXPECT_GT(c.at("C").handle->self().incarnation, before.incarnation);
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.everywhere("new", 1); }, seconds{1}));
  EXPECT_TRUE(c.run_until([&] { return c.all_equal(); }, seconds{1}));
  for (const std::string name : {"A", "B", "C"}) {
    EXPECT_EQ(c.view_of(name).all.size(), 1U) << name << " has no registration of the previous incarnation";
  }
}

TEST(node, short_partition_heals_and_nothing_is_lost) {
  test_cluster c;
  c.start_all(5);
  c.add("A", "before");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("before", 1); }, seconds{1}));
  c.split({"A", "B"});
  c.run(seconds{5});
  c.add("A", "left");
  c.add("E", "right");
  c.remove("A", "before");
  c.run(seconds{1});
  EXPECT_EQ(c.view_of("B").reachable_keys().count("left"), 1U) << "both sides keep serving";
  EXPECT_EQ(c.view_of("D").reachable_keys().count("right"), 1U);
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal(); }, seconds{30}));
  EXPECT_TRUE(c.everywhere("left", 1) && c.everywhere("right", 1) && c.everywhere("before", 0));
  EXPECT_EQ(c.inspect("A", [](const node_core& n) { return n.counters().rejoins; }), 0U);
}

TEST(node, long_partition_heals_with_equal_registrations) {
  test_cluster c;
  c.start_all(5);
  for (const auto& name : c.running()) c.add(name, "of " + name);
  ASSERT_TRUE(c.run_until([&] { return c.view_of("A").all.size() == 5; }, seconds{1}));
  c.split({"A", "B"});
  c.run(c.settings.membership.removal_timeout + seconds{10});
  EXPECT_EQ(c.view_of("A").all.size(), 2U) << "the other side was removed";
  EXPECT_EQ(c.view_of("C").all.size(), 3U);
  c.network.heal_all();
  EXPECT_TRUE(
      c.run_until([&] { return c.all_joined() && c.all_equal() && c.view_of("A").all.size() == 5; }, minutes{1}));
  EXPECT_EQ(c.view_of("C").all.size(), 5U);
}

TEST(node, that_rejoins_from_a_minority_does_not_force_the_majority_to_rejoin) {
  test_cluster c;
  c.start_all(5);
  ASSERT_TRUE(c.run_until([&] { return c.all_joined(); }, seconds{5}));
  c.split({"E"});
  c.run(c.settings.membership.removal_timeout + seconds{10});
  c.network.heal_all();
  ASSERT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal(); }, minutes{1}));
  c.run(seconds{30});
  EXPECT_TRUE(c.all_joined());
  for (const auto* const name : {"A", "B", "C", "D"}) {
    EXPECT_EQ(c.inspect(name, [](const node_core& n) { return n.counters().rejoins; }), 0U) << name;
  }
  EXPECT_EQ(c.inspect("E", [](const node_core& n) { return n.counters().rejoins; }), 1U);
}

TEST(node, cut_off_again_right_after_rejoining_does_not_force_the_others_to_rejoin) {
  test_cluster c;
  c.start_all(4);
  for (const auto& name : c.running()) c.add(name, "of " + name);
  ASSERT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal(); }, seconds{5}));
  const auto rejoins = [&](const std::string& name) {
    return c.inspect(name, [](const node_core& n) { return n.counters().rejoins; });
  };
  c.split({"D"});
  c.run(c.settings.membership.removal_timeout + seconds{10});
  c.network.heal_all();
  ASSERT_TRUE(c.run_until([&] { return rejoins("D") == 1; }, minutes{1}));
  c.split({"D"});
  c.run(c.settings.reunion_timeout + c.settings.membership.removal_timeout + seconds{10});
  EXPECT_EQ(c.view_of("D").all.size(), 1U) << "D has dropped the peers that it did not meet again";
  c.network.heal_all();
  EXPECT_TRUE(
      c.run_until([&] { return c.all_joined() && c.all_equal() && c.view_of("D").all.size() == 4; }, minutes{1}));
  for (const auto* const name : {"A", "B", "C"}) EXPECT_EQ(rejoins(name), 0U) << name;
}

TEST(node, removed_while_alive_rejoins_with_its_registrations) {
  test_cluster c;
  c.start_all(3);
  c.add("C", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  const auto before = c.at("C").handle->self();
  c.split({"C"});
  c.run(c.settings.membership.removal_timeout + seconds{10});
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.everywhere("api", 1) && c.all_equal(); }, minutes{1}));
  EXPECT_GT(c.at("C").handle->self().incarnation, before.incarnation);
  EXPECT_EQ(c.system("C").node(), c.at("C").handle->self()) << "the actor system uses the new incarnation too";
  EXPECT_EQ(c.view_of("C").renamed.back(), c.at("C").handle->self());
  EXPECT_EQ(c.view_of("A").all.size(), 1U);
}

TEST(node, cut_off_for_longer_than_removals_are_remembered_is_a_member_again) {
  test_cluster c;
  c.settings.membership.removed_horizon = seconds{20};
  c.start_all(3);
  c.add("C", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  c.split({"C"});
  c.run(c.settings.membership.removal_timeout + minutes{2});
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.everywhere("api", 1) && c.all_equal(); }, minutes{2}));
}

TEST(node, reunites_with_a_peer_after_mutual_removal_despite_message_loss) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    test_cluster c{seed};
    // Membership forgets the removals and accepts both nodes again, while gossip still refuses them.
    c.settings.membership.removed_max = 1;
    c.start_all(4);
    c.add("A", "of A");
    c.add("B", "of B");
    ASSERT_TRUE(c.run_until([&] { return c.everywhere("of A", 1) && c.everywhere("of B", 1); }, seconds{1}));
    c.split({"A", "C"});
    c.run(c.settings.membership.removal_timeout + seconds{5});
    c.kill("C");
    c.kill("D");
    c.run(c.settings.membership.removal_timeout + seconds{5});
    EXPECT_EQ(c.view_of("A").all.size(), 1U);
    c.network.link_faults.lost_percent = 40;
    c.network.heal_all();
    c.run(seconds{20});
    c.network.link_faults.lost_percent = 0;
    EXPECT_TRUE(
        c.run_until([&] { return c.all_joined() && c.all_equal() && c.view_of("A").all.size() == 2; }, minutes{1}))
        << "seed " << seed;
  }
}

TEST(node, rejoins_when_a_member_refuses_its_incarnation) {
  test_cluster c;
  c.start_all(3);
  c.add("C", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  const auto before = c.at("C").handle->self();
  c.refuse("C", "A");
  EXPECT_TRUE(
      c.run_until([&] { return c.at("C").handle->self() != before && c.all_joined() && c.all_equal(); }, seconds{5}));
  EXPECT_TRUE(c.everywhere("api", 1));
}

TEST(node, that_rejoined_ignores_stale_news_of_an_earlier_incarnation_of_a_peer) {
  test_cluster c;
  c.start_all(3);
  // Only A learns of C's next incarnation. Then B forces A to rejoin.
  c.network.cut("at-B", "at-A");
  c.network.cut("at-B", "at-C");
  c.kill("C", true);
  const auto next = c.start("C", {"A"}).handle->self();
  const auto& seen = c.at("A").history;
  ASSERT_TRUE(c.run_until([&] { return seen.contains(next); }, milliseconds{300}));
  c.network.heal("at-B", "at-A");
  const auto before = c.at("A").handle->self();
  c.refuse("A", "B");
  ASSERT_TRUE(c.run_until([&] { return c.at("A").handle->self() != before; }, seconds{1}));
  ASSERT_TRUE(c.run_until([&] { return c.at("A").last_phase == phase::joined; }, seconds{1}));
  c.run(milliseconds{200});
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal(); }, seconds{30}));
  EXPECT_TRUE(std::ranges::none_of(c.at("A").events, [&](const member_event& event) {
    return event.node == next && event.kind == member_event_kind::removed;
  })) << "B's news of the earlier incarnation is stale";
}

/// Sets up two incarnations of C. Only A knows the dead one, which has the higher number because its clock was ahead.
/// Only B knows the live one. A then rejoins through B. Returns the live and the dead incarnation.
std::pair<actor_node, actor_node> rejoin_knowing_a_dead_later_incarnation(test_cluster& c) {
  c.start_all(2);
  c.network.cut("at-A", "at-B");
  c.network.cut("at-B", "at-C");
  c.clock_ahead = std::chrono::hours{1};
  const actor_node unmet = c.start("C", {"A"}).handle->self();
  EXPECT_TRUE(c.run_until([&] { return c.at("A").history.contains(unmet); }, seconds{1}));
  c.clock_ahead = {};
  c.kill("C", true);
  c.network.heal("at-B", "at-C");
  c.network.cut("at-A", "at-C");
  const actor_node alive = c.start("C", {"B"}).handle->self();
  c.add("C", "api");
  EXPECT_LT(alive.incarnation, unmet.incarnation);
  EXPECT_TRUE(c.run_until([&] { return c.at("B").history.contains(alive); }, seconds{1}));
  c.refuse("A", "B");
  EXPECT_TRUE(c.run_until([&] { return c.at("A").last_phase == phase::joining; }, seconds{1}));
  c.network.heal("at-A", "at-B");
  EXPECT_TRUE(c.run_until([&] { return c.at("A").last_phase == phase::joined; }, seconds{2}));
  return {alive, unmet};
}

TEST(node, that_rejoined_accepts_a_lower_incarnation_of_a_peer_when_the_higher_one_is_removed) {
  test_cluster c;
  const auto [alive, unmet] = rejoin_knowing_a_dead_later_incarnation(c);
  c.network.heal_all();
  c.run(seconds{1});
  const auto& history = c.at("A").history;
  EXPECT_FALSE(history.contains(alive)) << "B might not have learned of the later incarnation yet";
  ASSERT_TRUE(
      c.run_until([&, a = alive] { return history.contains(a); }, c.settings.membership.removal_timeout + seconds{4}));
  EXPECT_EQ(history.at(unmet), kind::removed);
  EXPECT_EQ(history.at(alive), kind::up);
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal() && c.everywhere("api", 1); }, seconds{5}));
}

TEST(node, that_rejoined_accepts_a_lower_incarnation_of_a_peer_even_while_it_is_unreachable) {
  test_cluster c;
  const auto [alive, unmet] = rejoin_knowing_a_dead_later_incarnation(c);
  c.run(c.settings.membership.removal_timeout - seconds{4});
  c.split({"C"});
  const auto& history = c.at("A").history;
  ASSERT_TRUE(
      c.run_until([&, a = alive] { return history.contains(a); }, c.settings.membership.removal_timeout + seconds{4}));
  EXPECT_EQ(history.at(unmet), kind::removed);
  EXPECT_EQ(history.at(alive), kind::unreachable);
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return c.all_joined() && c.all_equal() && c.everywhere("api", 1); }, minutes{1}));
}

// Sequence numbers start again with a node's new incarnation. If a message went out under the new incarnation with an
// old sequence number, a later message with that number would be dropped as a duplicate.
TEST(node, that_sends_while_rejoining_loses_no_later_message) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster c{seed};
    c.start_all(2);
    const muster::testing::probe<test_message> receiver{c.system("B")};
    const auto there = c.remote_ref_to("A", receiver.ref());
    for (int i = 0; i < 5; ++i) there.tell({"early"});
    ASSERT_TRUE(c.run_until([&] { return receiver.messages().size() == 5; }, seconds{1}));
    // With these delays, the next message may arrive after B has learned of A's new incarnation.
    c.network.link_faults = {.delay_max = milliseconds{20}, .in_order = false};
    const auto before = c.at("A").handle->self();
    there.tell({"meanwhile"});
    c.refuse("A", "B");
    ASSERT_TRUE(c.run_until([&] { return c.at("A").handle->self() != before && c.all_joined(); }, seconds{5}));
    for (int i = 0; i < 20; ++i) there.tell({std::to_string(i)});
    c.run(seconds{5});
    std::vector<std::string> later;
    for (const test_message& message : receiver.messages()) {
      if (message.text != "early" && message.text != "meanwhile") later.push_back(message.text);
    }
    ASSERT_EQ(later.size(), 20U) << "seed " << seed;
    for (std::size_t i = 0; i < later.size(); ++i) EXPECT_EQ(later[i], std::to_string(i)) << "seed " << seed;
  }
}

TEST(node, sends_a_subscriber_the_members_and_each_change_until_it_unsubscribes) {
  test_cluster c;
  c.start_all(2);
  muster::testing::probe<member_news> subscriber{c.system("A")};
  const node& here = *c.at("A").handle;
  here.subscribe(subscriber.ref());
  here.subscribe(subscriber.ref());
  c.run(milliseconds{1});
  auto told = subscriber.take();
  ASSERT_EQ(told.size(), 1U) << "a repeated subscription has no effect";
  EXPECT_TRUE(told[0].events.empty());
  EXPECT_EQ(told[0].now->members.size(), 2U);
  c.start("C", {"A"});
  ASSERT_TRUE(c.run_until([&] { return c.all_joined(); }, seconds{5}));
  c.run(milliseconds{1});
  told = subscriber.take();
  ASSERT_EQ(told.size(), 1U);
  ASSERT_EQ(told[0].events.size(), 1U);
  EXPECT_EQ(told[0].events[0].kind, kind::up);
  EXPECT_EQ(told[0].events[0].node, c.at("C").handle->self());
  EXPECT_EQ(told[0].now->members.size(), 3U);
  here.unsubscribe(subscriber.ref());
  c.leave("C");
  ASSERT_TRUE(c.run_until([&] { return here.members()->members.size() == 2; }, seconds{5}));
  EXPECT_TRUE(subscriber.take().empty());
}

TEST(node, that_leaves_is_gone_everywhere_without_a_timeout) {
  test_cluster c;
  c.start_all(4);
  c.add("D", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  bool left = false;
  c.at("D").handle->leave([&] { left = true; });
  EXPECT_TRUE(c.run_until([&] { return left; }, c.settings.membership.leave_timeout + milliseconds{100}));
  EXPECT_TRUE(c.run_until([&] { return c.at("D").last_phase == phase::ended; }, milliseconds{1}));
  EXPECT_TRUE(c.at("D").why_ended.empty());
  EXPECT_TRUE(c.run_until(
      [&] { return c.view_of("A").all.empty() && c.view_of("B").all.empty() && c.view_of("C").all.empty(); },
      seconds{1}));
  EXPECT_EQ(c.at("A").count(kind::left, "D"), 1U);
  bool again = false;
  c.at("D").handle->leave([&] { again = true; });
  EXPECT_TRUE(c.run_until([&] { return again; }, milliseconds{10})) << "leaving twice completes at once";
  EXPECT_EQ(c.at("D").handle->members()->members.size(), 1U);
}

TEST(node, leaves_after_the_drain_timeout_though_a_peer_keeps_sending_to_a_kept_ref) {
  test_cluster c;
  c.start_all(2);
  const muster::testing::probe<test_message> receiver{c.system("B")};
  const auto kept = c.remote_ref_to("A", receiver.ref());
  c.add("B", "api");
  ASSERT_TRUE(c.run_until([&] { return c.everywhere("api", 1); }, seconds{1}));
  const duration interval = c.settings.drain_quiet / 4;
  const auto keep_sending_for = [&](duration span) {
    for (duration passed{}; passed < span; passed += interval) {
      kept.tell({"more"});
      c.run(interval);
    }
  };
  c.leave("B");
  keep_sending_for(c.settings.drain_timeout - interval);
  EXPECT_EQ(c.at("A").count(kind::left, "B"), 0U) << "the messages delay the leave until the timeout";
  keep_sending_for(2 * interval);
  EXPECT_EQ(c.at("A").count(kind::left, "B"), 1U);
  EXPECT_TRUE(c.run_until([&] { return c.at("B").last_phase == phase::ended; }, c.settings.membership.leave_timeout));
}

TEST(node, announces_its_leave_when_its_system_shuts_down) {
  test_cluster c;
  c.start_all(3);
  auto& process = c.at("C");
  process.system->begin_shutdown();
  EXPECT_TRUE(c.run_until([&] { return c.at("A").count(kind::left, "C") == 1; }, seconds{1}));
  EXPECT_TRUE(process.system->has_stopped());
  bool asked = false;
  process.handle->leave([&] { asked = true; });
  EXPECT_TRUE(asked) << "leaving a stopped node completes at once";
}

TEST(node, in_the_minority_ends_when_keep_majority_is_set) {
  test_cluster c;
  c.settings.membership.keep_majority = true;
  c.settings.membership.majority_delay = seconds{2};
  c.start_all(5);
  c.split({"D", "E"});
  EXPECT_TRUE(c.run_until([&] { return c.at("D").last_phase == phase::ended && c.at("E").last_phase == phase::ended; },
                          seconds{20}));
  EXPECT_NE(c.at("D").why_ended.find("majority"), std::string::npos) << c.at("D").why_ended;
  EXPECT_EQ(c.at("A").last_phase, phase::joined);
}

TEST(node, survives_an_even_split_on_the_side_with_the_lowest_address) {
  test_cluster c;
  c.settings.membership.keep_majority = true;
  c.settings.membership.majority_delay = seconds{2};
  c.start_all(4);
  c.split({"A", "D"});
  EXPECT_TRUE(c.run_until([&] { return c.at("B").last_phase == phase::ended && c.at("C").last_phase == phase::ended; },
                          seconds{20}));
  EXPECT_EQ(c.at("A").last_phase, phase::joined);
  EXPECT_EQ(c.at("D").last_phase, phase::joined);
}

TEST(node, that_leaves_waits_until_its_peers_know_though_messages_are_lost) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster c{seed};
    c.start_all(3);
    c.network.link_faults.lost_percent = 30;
    bool left = false;
    std::size_t knew = 0;
    c.at("C").handle->leave([&] {
      left = true;
      knew = c.at("A").count(kind::left, "C") + c.at("B").count(kind::left, "C");
    });
    EXPECT_TRUE(c.run_until([&] { return left; }, c.settings.membership.leave_timeout + milliseconds{100}));
    EXPECT_GE(knew, 1U) << "seed " << seed << ": at least one peer must know, to pass the news on";
    c.kill("C");
    EXPECT_TRUE(c.run_until([&] { return c.at("A").count(kind::left, "C") + c.at("B").count(kind::left, "C") == 2; },
                            seconds{5}));
  }
}

TEST(node, sends_a_late_observer_all_registrations_in_one_notification) {
  test_cluster c;
  c.start_all(2);
  c.add("A", "one");
  c.add("B", "two");
  ASSERT_TRUE(c.run_until([&] { return c.view_of("A").all.size() == 2; }, seconds{1}));
  const auto late = std::make_shared<mirror>();
  c.at("A").handle->post([&](registrations& all) { all.observe(late); });
  c.run(milliseconds{1});
  EXPECT_EQ(late->all, c.view_of("A").all);
  EXPECT_EQ(late->update_count, 1U);
  c.at("A").handle->post([&](registrations& all) { all.stop_observing(*late); });
  c.add("A", "three");
  c.run(milliseconds{1});
  EXPECT_EQ(late->update_count, 1U);
}

TEST(node, reports_the_changes_of_one_turn_in_one_notification) {
  test_cluster c;
  c.start_all(2);
  c.run(seconds{1});
  const auto before = c.view_of("B").update_count;
  c.at("A").handle->post([](registrations& all) {
    for (std::uint64_t i = 0; i < 100; ++i) {
      EXPECT_TRUE(all.add("many", {gossip::shared_text{"/user/x"}, i + 1, gossip::shared_text{"test"}}));
    }
  });
  EXPECT_TRUE(c.run_until([&] { return c.view_of("B").all.size() == 100; }, milliseconds{10}));
  EXPECT_EQ(c.view_of("B").update_count, before + 1);
}

TEST(node, logs_a_sender_of_bad_frames_once_and_keeps_running) {
  test_cluster c;
  c.start_all(2);
  for (int i = 0; i < 10; ++i) {
    c.network.inject("at-A", bytes{1, 2, 3}, "B");
    c.network.inject("at-A", bytes(std::size_t{8} * 1024 * 1024), "B");
    c.network.inject("at-A", bytes{}, "B");
    c.run(milliseconds{1});
  }
  const auto counted = c.inspect("A", [](const node_core& n) { return n.counters(); });
  EXPECT_EQ(counted.malformed, 20U);
  EXPECT_EQ(counted.oversized, 10U);
  EXPECT_EQ(c.at("A").log.values("offence_in_cluster", "offence"),
            (std::vector<std::string>{"malformed_frame", "oversized_frame"}));
  EXPECT_TRUE(c.all_joined());
}

TEST(node, drops_frames_that_impersonate_a_member) {
  test_cluster c;
  c.start_all(3);
  const auto key = cluster_key("shop");
  const auto b = c.at("B").handle->self();
  const frame_header as_b{
      .layer = channel::gossip, .cluster = key, .name = b.name, .incarnation = b.incarnation.value()};
  c.network.inject("at-A", encode_frame(as_b, bytes{1, 1}), "C");
  c.run(milliseconds{10});
  EXPECT_EQ(c.inspect("A", [](const node_core& n) { return n.counters().impersonated; }), 1U);
  EXPECT_EQ(c.at("A").log.values("offence_in_cluster", "offender"), std::vector<std::string>{"C"});
}

TEST(node, accepts_gossip_and_messages_only_from_members) {
  test_cluster c;
  c.start_all(2);
  const frame_header stranger{.layer = channel::actors, .cluster = cluster_key("shop"), .name = "X", .incarnation = 7};
  c.network.inject("at-A", encode_frame(stranger, bytes{1}));
  auto earlier = c.at("B").handle->self();
  const frame_header ghost{.layer = channel::gossip,
                           .cluster = cluster_key("shop"),
                           .name = "B",
                           .incarnation = earlier.incarnation.value() - 1};
  c.network.inject("at-A", encode_frame(ghost, bytes{1}));
  c.run(seconds{3});  // a frame from an unknown sender is held for a while before it is dropped
  EXPECT_EQ(c.inspect("A", [](const node_core& n) { return n.counters().from_non_members; }), 2U);
}

TEST(node, of_another_cluster_is_refused_and_logged) {
  test_cluster c;
  c.start("A");
  c.settings.cluster = "market";
  c.start("Z", {"A"});
  c.run(seconds{5});
  EXPECT_EQ(c.at("A").handle->members()->members.size(), 1U);
  EXPECT_EQ(c.at("Z").handle->members()->members.size(), 1U);
  const auto offences = c.at("Z").log.values("offence_in_cluster", "offence");
  EXPECT_NE(std::ranges::find(offences, "refused_to_let_join"), offences.end());
  EXPECT_EQ(c.at("A").log.values("offence_in_cluster", "offence"), std::vector<std::string>{"frame_of_other_cluster"});
}

TEST(node, idles_at_the_same_cost_however_much_is_registered) {
  const auto idle_bytes = [](std::size_t registered) {
    test_cluster c;
    c.start_all(3);
    for (std::size_t i = 0; i < registered; ++i) c.add("A", fmt::format("key {}", i));
    EXPECT_TRUE(c.run_until([&] { return c.view_of("C").all.size() == registered; }, seconds{10}));
    c.run(seconds{30});
    const auto before = c.network.sent_bytes;
    c.run(seconds{30});
    return (c.network.sent_bytes - before) / 30 / 3;
  };
  const auto few = idle_bytes(10);
  const auto many = idle_bytes(1000);
  EXPECT_NEAR(static_cast<double>(few), static_cast<double>(many), static_cast<double>(few) / 10);
  EXPECT_LT(many, 500U) << "bytes per node and second";
}

}  // namespace
}  // namespace muster::cluster::testing
