#include "muster/cluster/node.hpp"

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

using kind = member_event_kind;

// `all_see_actor_count("api", 1)` is true if every node sees exactly one reachable registration of the key "api".
// `view_of("A").rows` holds all registrations that node A knows. "at-A" is A's address, and "shop" the cluster's name.

TEST(node, without_peers_serves_its_own_registrations_immediately) {
  test_cluster cluster;
  cluster.start("A");
  cluster.add("A", "api");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, milliseconds{1}));
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::joined; }, seconds{1}));
}

class cluster_of : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(nodes, cluster_of, ::testing::Values(3, 5, 10));

TEST_P(cluster_of, shows_a_registration_everywhere_within_one_hop) {
  test_cluster cluster;
  cluster.start_all(GetParam());
  cluster.run(seconds{2});
  cluster.add("B", "api");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); },
                                cluster.network.link_faults.delay_max + milliseconds{1}));
  cluster.remove("B", "api");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 0); },
                                cluster.network.link_faults.delay_max + milliseconds{1}));
}

TEST_P(cluster_of, forms_one_cluster_when_all_nodes_start_together_with_the_same_seeds) {
  test_cluster cluster;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < GetParam(); ++i) names.push_back(test_cluster::name_of(i));
  for (const auto& name : names) cluster.start(name, names);
  for (const auto& name : names) cluster.add(name, "key of " + name);
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_same_registrations(); }, seconds{20}));
  EXPECT_EQ(cluster.view_of("A").rows.size(), GetParam());
}

TEST(node, registration_from_before_joining_survives) {
  test_cluster cluster;
  cluster.start("A");
  cluster.add("A", "early");
  cluster.start("B", {"A"});
  cluster.add("B", "early");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("early", 2); }, seconds{5}));
}

TEST(node, that_is_killed_becomes_unreachable_immediately_and_is_removed_later) {
  test_cluster cluster;
  cluster.start_all(3);
  cluster.add("C", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  cluster.kill("C");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 0); }, milliseconds{100}))
      << "connections to it break and new ones are refused";
  EXPECT_EQ(cluster.view_of("A").rows.size(), 1U) << "it is not removed yet";
  EXPECT_TRUE(cluster.run_until([&] { return cluster.view_of("A").rows.empty() && cluster.view_of("B").rows.empty(); },
                                cluster.settings.membership.removal_timeout + seconds{5}));
  cluster.run(milliseconds{1});
  EXPECT_EQ(cluster.at("A").count(kind::removed, "C"), 1U);
}

TEST(node, that_stops_responding_is_detected_by_probes) {
  test_cluster cluster;
  cluster.start_all(3);
  cluster.add("C", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  cluster.split({"C"});
  EXPECT_TRUE(cluster.run_until([&] { return cluster.view_of("A").reachable_keys().empty(); }, seconds{3}));
}

TEST(node, closes_its_connections_to_a_member_that_becomes_unreachable) {
  std::vector<std::string> closed_by_a;
  test_cluster cluster;
  cluster.network.on_disconnect = [&](const std::string& from, const std::string& to) {
    if (from == test_cluster::address_of("A")) closed_by_a.push_back(to);
  };
  cluster.start_all(3);
  cluster.run(seconds{2});
  EXPECT_TRUE(closed_by_a.empty());
  cluster.split({"C"});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").count(kind::unreachable, "C") == 1; }, seconds{10}));
  EXPECT_EQ(closed_by_a, std::vector<std::string>{test_cluster::address_of("C")});
}

TEST(node, restarted_at_the_same_address_is_a_new_member_without_stale_registrations) {
  test_cluster cluster;
  cluster.start_all(3);
  cluster.add("C", "old");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("old", 1); }, seconds{1}));
  const auto before = cluster.at("C").handle->self();
  cluster.kill("C", /*quietly=*/true);
  cluster.start("C", {"A"});
  cluster.add("C", "new");
  EXPECT_GT(cluster.at("C").handle->self().incarnation, before.incarnation);
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_actor_count("new", 1); }, seconds{1}));
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_same_registrations(); }, seconds{1}));
  for (const std::string name : {"A", "B", "C"}) {
    EXPECT_EQ(cluster.view_of(name).rows.size(), 1U) << name << " has no registration of the previous incarnation";
  }
}

TEST(node, short_partition_heals_and_nothing_is_lost) {
  test_cluster cluster;
  cluster.start_all(5);
  cluster.add("A", "before");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("before", 1); }, seconds{1}));
  cluster.split({"A", "B"});
  cluster.run(seconds{5});
  cluster.add("A", "left");
  cluster.add("E", "right");
  cluster.remove("A", "before");
  cluster.run(seconds{1});
  EXPECT_EQ(cluster.view_of("B").reachable_keys().count("left"), 1U) << "both sides keep serving";
  EXPECT_EQ(cluster.view_of("D").reachable_keys().count("right"), 1U);
  cluster.network.heal_all();
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.all_joined() && cluster.all_see_same_registrations(); }, seconds{30}));
  EXPECT_TRUE(cluster.all_see_actor_count("left", 1) && cluster.all_see_actor_count("right", 1) &&
              cluster.all_see_actor_count("before", 0));
  EXPECT_EQ(cluster.inspect("A", [](const node_core& core) { return core.counters().rejoins; }), 0U);
}

TEST(node, long_partition_heals_with_equal_registrations) {
  test_cluster cluster;
  cluster.start_all(5);
  for (const auto& name : cluster.running()) cluster.add(name, "of " + name);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.view_of("A").rows.size() == 5; }, seconds{1}));
  cluster.split({"A", "B"});
  cluster.run(cluster.settings.membership.removal_timeout + seconds{10});
  EXPECT_EQ(cluster.view_of("A").rows.size(), 2U) << "the other side was removed";
  EXPECT_EQ(cluster.view_of("C").rows.size(), 3U);
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.all_joined() && cluster.all_see_same_registrations() && cluster.view_of("A").rows.size() == 5;
      },
      minutes{1}));
  EXPECT_EQ(cluster.view_of("C").rows.size(), 5U);
}

TEST(node, sends_a_subscriber_the_members_and_each_change_until_it_unsubscribes) {
  test_cluster cluster;
  cluster.start_all(2);
  muster::testing::probe<member_news> subscriber{cluster.system("A")};
  const node& handle = *cluster.at("A").handle;
  handle.subscribe(subscriber.ref());
  handle.subscribe(subscriber.ref());
  cluster.run(milliseconds{1});
  auto updates = subscriber.take();
  ASSERT_EQ(updates.size(), 1U) << "a repeated subscription has no effect";
  EXPECT_TRUE(updates[0].events.empty());
  EXPECT_EQ(updates[0].now->members.size(), 2U);
  cluster.start("C", {"A"});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_joined(); }, seconds{5}));
  cluster.run(milliseconds{1});
  updates = subscriber.take();
  ASSERT_EQ(updates.size(), 1U);
  ASSERT_EQ(updates[0].events.size(), 1U);
  EXPECT_EQ(updates[0].events[0].kind, kind::up);
  EXPECT_EQ(updates[0].events[0].node, cluster.at("C").handle->self());
  EXPECT_EQ(updates[0].now->members.size(), 3U);
  handle.unsubscribe(subscriber.ref());
  cluster.leave("C");
  ASSERT_TRUE(cluster.run_until([&] { return handle.members()->members.size() == 2; }, seconds{5}));
  EXPECT_TRUE(subscriber.take().empty());
}

TEST(node, that_leaves_is_gone_everywhere_without_a_timeout) {
  test_cluster cluster;
  cluster.start_all(4);
  cluster.add("D", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  bool has_left = false;
  cluster.at("D").handle->leave([&] { has_left = true; });
  EXPECT_TRUE(
      cluster.run_until([&] { return has_left; }, cluster.settings.membership.leave_timeout + milliseconds{100}));
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("D").last_phase == phase::ended; }, milliseconds{1}));
  EXPECT_TRUE(cluster.at("D").why_ended.empty());
  EXPECT_TRUE(cluster.run_until(
      [&] {
        return cluster.view_of("A").rows.empty() && cluster.view_of("B").rows.empty() &&
               cluster.view_of("C").rows.empty();
      },
      seconds{1}));
  EXPECT_EQ(cluster.at("A").count(kind::left, "D"), 1U);
  bool has_left_again = false;
  cluster.at("D").handle->leave([&] { has_left_again = true; });
  EXPECT_TRUE(cluster.run_until([&] { return has_left_again; }, milliseconds{10})) << "leaving twice completes at once";
  EXPECT_EQ(cluster.at("D").handle->members()->members.size(), 1U);
}

TEST(node, leaves_after_the_drain_timeout_though_a_peer_keeps_sending_to_its_actor) {
  test_cluster cluster;
  cluster.start_all(2);
  const muster::testing::probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.add("B", "api");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("api", 1); }, seconds{1}));
  // A leaving node waits for a pause of `drain_quiet` in its messages. Send often enough that there is no such pause.
  const duration interval = cluster.settings.drain_quiet / 4;
  const auto keep_sending_for = [&](duration span) {
    for (duration elapsed{}; elapsed < span; elapsed += interval) {
      remote.tell({"more"});
      cluster.run(interval);
    }
  };
  cluster.leave("B");
  keep_sending_for(cluster.settings.drain_timeout - interval);
  EXPECT_EQ(cluster.at("A").count(kind::left, "B"), 0U) << "the messages delay the leave until the timeout";
  keep_sending_for(2 * interval);
  EXPECT_EQ(cluster.at("A").count(kind::left, "B"), 1U);
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("B").last_phase == phase::ended; },
                                cluster.settings.membership.leave_timeout));
}

TEST(node, that_ends_with_a_leave_in_its_mailbox_does_not_lose_the_callback) {
  test_cluster cluster;
  cluster.start_all(2);
  int calls = 0;
  cluster.at("A").handle->leave([&] { ++calls; });
  cluster.system("A").stop(cluster.system("A").find("/system/cluster/node"), stop_when::now);
  cluster.run(seconds{5});
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(cluster.system("A").dead_letters().count(), 0U);
}

TEST(node, that_ends_as_its_system_shuts_down_does_not_delay_the_shutdown) {
  test_cluster cluster;
  cluster.start_all(2);
  const instant start = cluster.executor->now();
  cluster.system("A").stop(cluster.system("A").find("/system/cluster/node"), stop_when::now);
  EXPECT_TRUE(cluster.system("A").shutdown(seconds{10}));
  EXPECT_LT(cluster.executor->now() - start, seconds{1});
}

TEST(node, announces_its_leave_when_its_system_shuts_down) {
  test_cluster cluster;
  cluster.start_all(3);
  auto& process = cluster.at("C");
  process.system->begin_shutdown();
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at("A").count(kind::left, "C") == 1; }, seconds{1}));
  EXPECT_TRUE(process.system->has_stopped());
  bool has_left = false;
  process.handle->leave([&] { has_left = true; });
  EXPECT_TRUE(has_left) << "leaving a stopped node completes at once";
}

TEST(node, in_the_minority_ends_when_keep_majority_is_set) {
  test_cluster cluster;
  cluster.settings.membership.keep_majority = true;
  cluster.settings.membership.majority_delay = seconds{2};
  cluster.start_all(5);
  cluster.split({"D", "E"});
  EXPECT_TRUE(cluster.run_until(
      [&] { return cluster.at("D").last_phase == phase::ended && cluster.at("E").last_phase == phase::ended; },
      seconds{20}));
  EXPECT_NE(cluster.at("D").why_ended.find("majority"), std::string::npos) << cluster.at("D").why_ended;
  EXPECT_EQ(cluster.at("A").last_phase, phase::joined);
}

TEST(node, survives_an_even_split_on_the_side_with_the_lowest_address) {
  test_cluster cluster;
  cluster.settings.membership.keep_majority = true;
  cluster.settings.membership.majority_delay = seconds{2};
  cluster.start_all(4);
  cluster.split({"A", "D"});
  EXPECT_TRUE(cluster.run_until(
      [&] { return cluster.at("B").last_phase == phase::ended && cluster.at("C").last_phase == phase::ended; },
      seconds{20}));
  EXPECT_EQ(cluster.at("A").last_phase, phase::joined);
  EXPECT_EQ(cluster.at("D").last_phase, phase::joined);
}

TEST(node, that_leaves_waits_until_its_peers_know_though_messages_are_lost) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster cluster{seed};
    cluster.start_all(3);
    cluster.network.link_faults.lost_percent = 30;
    bool has_left = false;
    std::size_t informed_peers = 0;
    cluster.at("C").handle->leave([&] {
      has_left = true;
      informed_peers = cluster.at("A").count(kind::left, "C") + cluster.at("B").count(kind::left, "C");
    });
    EXPECT_TRUE(
        cluster.run_until([&] { return has_left; }, cluster.settings.membership.leave_timeout + milliseconds{100}));
    EXPECT_GE(informed_peers, 1U) << "seed " << seed << ": at least one peer must know, to pass the news on";
    cluster.kill("C");
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.at("A").count(kind::left, "C") + cluster.at("B").count(kind::left, "C") == 2; },
        seconds{5}));
  }
}

TEST(node, sends_a_late_observer_all_registrations_in_one_notification) {
  test_cluster cluster;
  cluster.start_all(2);
  cluster.add("A", "one");
  cluster.add("B", "two");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.view_of("A").rows.size() == 2; }, seconds{1}));
  const auto observer = std::make_shared<recording_observer>();
  cluster.at("A").handle->post([&](registrations& registrations) { registrations.observe(observer); });
  cluster.run(milliseconds{1});
  EXPECT_EQ(observer->rows, cluster.view_of("A").rows);
  EXPECT_EQ(observer->update_count, 1U);
  cluster.at("A").handle->post([&](registrations& registrations) { registrations.stop_observing(*observer); });
  cluster.add("A", "three");
  cluster.run(milliseconds{1});
  EXPECT_EQ(observer->update_count, 1U);
}

TEST(node, reports_the_changes_of_one_turn_in_one_notification) {
  test_cluster cluster;
  cluster.start_all(2);
  cluster.run(seconds{1});
  const auto before = cluster.view_of("B").update_count;
  cluster.at("A").handle->post([](registrations& registrations) {
    for (std::uint64_t i = 0; i < 100; ++i) {
      EXPECT_TRUE(registrations.add("many", {gossip::shared_text{"/user/x"}, i + 1, gossip::shared_text{"test"}}));
    }
  });
  EXPECT_TRUE(cluster.run_until([&] { return cluster.view_of("B").rows.size() == 100; }, milliseconds{10}));
  EXPECT_EQ(cluster.view_of("B").update_count, before + 1);
}

TEST(node, logs_a_sender_of_bad_frames_once_and_keeps_running) {
  test_cluster cluster;
  cluster.start_all(2);
  for (int i = 0; i < 10; ++i) {
    cluster.network.inject("at-A", bytes{1, 2, 3}, /*authenticated_name=*/"B");
    cluster.network.inject("at-A", bytes(std::size_t{8} * 1024 * 1024), "B");
    cluster.network.inject("at-A", bytes{}, "B");
    cluster.run(milliseconds{1});
  }
  const auto counters = cluster.inspect("A", [](const node_core& core) { return core.counters(); });
  EXPECT_EQ(counters.malformed, 20U);
  EXPECT_EQ(counters.oversized, 10U);
  EXPECT_EQ(cluster.at("A").log.values("offence_in_cluster", "offence"),
            (std::vector<std::string>{"malformed_frame", "oversized_frame"}));
  EXPECT_TRUE(cluster.all_joined());
}

TEST(node, drops_frames_that_impersonate_a_member) {
  test_cluster cluster;
  cluster.start_all(3);
  const auto key = cluster_key("shop");
  const auto b = cluster.at("B").handle->self();
  const frame_header as_b{
      .layer = channel::gossip, .cluster = key, .name = b.name, .incarnation = b.incarnation.value()};
  cluster.network.inject("at-A", encode_frame(as_b, bytes{1, 1}), /*authenticated_name=*/"C");
  cluster.run(milliseconds{10});
  EXPECT_EQ(cluster.inspect("A", [](const node_core& core) { return core.counters().impersonated; }), 1U);
  EXPECT_EQ(cluster.at("A").log.values("offence_in_cluster", "offender"), std::vector<std::string>{"C"});
}

TEST(node, accepts_gossip_and_messages_only_from_members) {
  test_cluster cluster;
  cluster.start_all(2);
  const frame_header non_member{
      .layer = channel::actors, .cluster = cluster_key("shop"), .name = "X", .incarnation = 7};
  cluster.network.inject("at-A", encode_frame(non_member, bytes{1}));
  auto b = cluster.at("B").handle->self();
  const frame_header old_incarnation{
      .layer = channel::gossip, .cluster = cluster_key("shop"), .name = "B", .incarnation = b.incarnation.value() - 1};
  cluster.network.inject("at-A", encode_frame(old_incarnation, bytes{1}));
  cluster.run(seconds{3});  // a frame from an unknown sender is held for a while before it is dropped
  EXPECT_EQ(cluster.inspect("A", [](const node_core& core) { return core.counters().from_non_members; }), 2U);
}

TEST(node, of_another_cluster_is_refused_and_logged) {
  test_cluster cluster;
  cluster.start("A");
  cluster.settings.cluster = "market";
  cluster.start("Z", {"A"});
  cluster.run(seconds{5});
  EXPECT_EQ(cluster.at("A").handle->members()->members.size(), 1U);
  EXPECT_EQ(cluster.at("Z").handle->members()->members.size(), 1U);
  const auto offences = cluster.at("Z").log.values("offence_in_cluster", "offence");
  EXPECT_NE(std::ranges::find(offences, "refused_to_let_join"), offences.end());
  EXPECT_EQ(cluster.at("A").log.values("offence_in_cluster", "offence"),
            std::vector<std::string>{"frame_of_other_cluster"});
}

TEST(node, idles_at_the_same_cost_however_much_is_registered) {
  const auto idle_bytes = [](std::size_t registered) {
    test_cluster cluster;
    cluster.start_all(3);
    for (std::size_t i = 0; i < registered; ++i) cluster.add("A", fmt::format("key {}", i));
    EXPECT_TRUE(cluster.run_until([&] { return cluster.view_of("C").rows.size() == registered; }, seconds{10}));
    cluster.run(seconds{30});
    const auto before = cluster.network.sent_bytes;
    cluster.run(seconds{30});
    return (cluster.network.sent_bytes - before) / 30 / 3;
  };
  const auto bytes_with_few = idle_bytes(10);
  const auto bytes_with_many = idle_bytes(1000);
  EXPECT_NEAR(static_cast<double>(bytes_with_few), static_cast<double>(bytes_with_many),
              static_cast<double>(bytes_with_few) / 10);
  EXPECT_LT(bytes_with_many, 500U) << "bytes per node and second";
}

}  // namespace
}  // namespace muster::cluster::testing
