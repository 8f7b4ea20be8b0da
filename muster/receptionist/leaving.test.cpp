#include <string>
#include <vector>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/receptionist/test_receptionists.hpp"

/// Tests of a node that leaves its cluster, voluntarily or by force, and joins again.
namespace muster::receptionist::testing {
namespace {

class leaving : public ::testing::Test {
 protected:
  /// Starts the nodes A, B, C and so on, and registers one actor, /user/host, on each.
  void start_nodes(std::size_t count = 3) {
    nodes_.start_all(count);
    for (std::size_t i = 0; i < count; ++i) nodes_.add(test_cluster::name_of(i), "host");
    ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(count); }, seconds{1}));
  }
  void leave_and_wait(const std::string& node) {
    nodes_.cluster.leave(node);
    ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.at(node).last_phase == cluster::phase::ended; },
                                         seconds{5}));
  }
  /// Registers a new actor under `texts_key`. Returns the reason for the refusal, or an empty string on success.
  std::string refusal_of_registration(const std::string& node) {
    const auto service = nodes_.cluster.system(node).spawn<text_message>("", [](const text_message&) {});
    auto answer = nodes_.cluster.system(node).ask<registered>(
        nodes_.at(node).ref(),
        [&](auto to) {
          return request{register_{texts_key, service, to}};
        },
        minutes{1});
    EXPECT_TRUE(
        nodes_.cluster.run_until([&] { return answer.wait_for(seconds{0}) == std::future_status::ready; }, seconds{1}));
    const auto reply = answer.get();
    return reply ? std::string{} : reply.error().message;
  }

  receptionists nodes_;
};

/// Every millisecond, node A looks up an actor of node C and sends it a message. Meanwhile C leaves or shuts down.
TEST_F(leaving, loses_no_message_sent_to_a_listed_actor) {
  for (const bool shuts_down : {false, true}) {
    receptionists nodes;
    nodes.start_all(3);
    const auto& worker = nodes.add("C", "worker");
    ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, seconds{1}));
    bool has_left = false;
    std::size_t sent_count = 0;
    const auto received_count = [&] { return worker.messages().size(); };
    for (int i = 0; i < 1000; ++i) {
      if (i == 100 && shuts_down) nodes.cluster.system("C").begin_shutdown();
      if (i == 100 && !shuts_down) nodes.cluster.at("C").handle->leave([&] { has_left = true; });
      for (const auto& ref : nodes.at("A").lookup(texts_key).refs) {
        ++sent_count;
        ref.tell({std::to_string(i)});
      }
      nodes.cluster.run(milliseconds{1});
    }
    EXPECT_GE(sent_count, 100U);
    EXPECT_EQ(received_count(), sent_count);
    EXPECT_EQ(nodes.cluster.system("A").dead_letters().count(), 0U);
    EXPECT_TRUE(shuts_down ? nodes.cluster.system("C").has_stopped() : has_left);
  }
}

TEST_F(leaving, loses_no_message_of_a_sender_that_still_lists_an_actor_of_the_leaving_node) {
  nodes_.start_all(3);
  const auto& worker = nodes_.add("C", "worker");
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(1); }, seconds{1}));
  nodes_.cluster.run(seconds{1});
  nodes_.cluster.network.stall(test_cluster::address_of("A"), milliseconds{600});
  nodes_.cluster.leave("C");
  nodes_.cluster.run(milliseconds{590});
  EXPECT_TRUE(nodes_.cluster.at("B").handle->members()->find(worker.ref().address().node)) << "C has not left yet";
  for (const auto& ref : nodes_.at("A").lookup(texts_key).refs) ref.tell({"late"});
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.at("C").last_phase == cluster::phase::ended; },
                                       milliseconds{500}));
  EXPECT_EQ(worker.messages().size(), 1U);
}

TEST_F(leaving, warns_that_messages_may_be_lost_if_a_peer_does_not_confirm_in_time) {
  start_nodes();
  nodes_.cluster.network.stall(test_cluster::address_of("A"), milliseconds{2100});
  leave_and_wait("C");
  EXPECT_EQ(nodes_.cluster.at("C").log.values("drain_timed_out", "awaited"), std::vector<std::string>{"A"});
}

TEST_F(leaving, warns_that_messages_may_be_lost_if_they_keep_arriving) {
  nodes_.start_all(3);
  nodes_.add("C", "worker");
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(1); }, seconds{1}));
  const auto worker = nodes_.at("A").lookup(texts_key).refs[0];
  nodes_.cluster.leave("C");
  for (int i = 0; i < 30; ++i) {
    worker.tell({"more"});
    nodes_.cluster.run(milliseconds{100});
  }
  EXPECT_EQ(nodes_.cluster.at("C").log.values("drain_timed_out", "awaited"), std::vector<std::string>{""});
}

TEST_F(leaving, does_not_warn_if_only_the_leaving_node_keeps_sending) {
  start_nodes();
  const auto peer = nodes_.at("C").lookup(texts_key).refs[0];
  ASSERT_EQ(peer.address().node.name, "A");
  nodes_.cluster.leave("C");
  for (int i = 0; i < 30; ++i) {
    peer.tell({"more"});
    nodes_.cluster.run(milliseconds{100});
  }
  EXPECT_EQ(nodes_.cluster.at("C").last_phase, cluster::phase::ended);
  EXPECT_TRUE(nodes_.cluster.at("C").log.values("drain_timed_out", "awaited").empty());
}

TEST_F(leaving, does_not_warn_if_the_drain_ends_in_time_or_is_switched_off) {
  start_nodes();
  nodes_.cluster.settings.drain_timeout = {};
  nodes_.start("D", {"A"});
  nodes_.add("D", "host");
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(4); }, seconds{5}));
  for (const std::string name : {"C", "D"}) {
    leave_and_wait(name);
    EXPECT_TRUE(nodes_.cluster.at(name).log.values("drain_timed_out", "awaited").empty()) << name;
  }
}

TEST_F(leaving, does_not_wait_for_a_peer_that_is_killed_before_it_confirms_the_leave) {
  start_nodes();
  nodes_.cluster.leave("C");
  nodes_.cluster.kill("A");
  EXPECT_TRUE(
      nodes_.cluster.run_until([&] { return nodes_.cluster.at("C").last_phase == cluster::phase::ended; }, seconds{1}));
}

TEST_F(leaving, delivers_the_last_message_of_a_node_without_registrations) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    receptionists nodes{seed};
    nodes.start_all(3);
    const auto& worker = nodes.add("A", "worker");
    ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, seconds{1}));
    for (const auto& ref : nodes.at("C").lookup(texts_key).refs) ref.tell({"farewell"});
    bool has_left = false;
    nodes.cluster.at("C").handle->leave([&] { has_left = true; });
    EXPECT_TRUE(nodes.cluster.run_until([&] { return has_left; }, seconds{5}));
    nodes.cluster.run(seconds{1});
    EXPECT_EQ(worker.messages().size(), 1U) << "seed " << seed;
  }
}

TEST_F(leaving, keeps_local_actors_listed_and_refuses_new_registrations_with_a_reason) {
  start_nodes();
  (void)nodes_.take_listings("C");
  leave_and_wait("C");
  nodes_.cluster.run(milliseconds{10});
  EXPECT_EQ(nodes_.refs("C"), paths{"/user/host"});
  const auto listings = nodes_.take_listings("C");
  ASSERT_FALSE(listings.empty());
  EXPECT_EQ(paths_of(listings.back().all_refs), paths{"/user/host"});
  EXPECT_NE(refusal_of_registration("C").find("this node has left the cluster 'shop'"), std::string::npos);
  EXPECT_EQ(nodes_.refs("A").size(), 2U);
}

TEST_F(leaving, allows_joining_again) {
  start_nodes();
  leave_and_wait("C");
  nodes_.cluster.system("C").stop(nodes_.cluster.system("C").find("/user/host"));
  const auto& later = nodes_.actor("C", "later");
  nodes_.cluster.run(milliseconds{10});
  (void)nodes_.take_listings("C");

  nodes_.cluster.join_again("C", {"A"});
  nodes_.at("C").tell(register_{texts_key, later.ref()});
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.all_joined() && nodes_.refs("C").size() == 4; },
                                       seconds{5}));
  EXPECT_EQ(nodes_.take_listings("C").back().refs.size(), 4U) << "its subscribers are notified";
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(4); }, seconds{1}))
      << "C's stopped /user/host is listed too, because it was registered without while_alive()";
  EXPECT_EQ(refusal_of_registration("C"), "");
}

TEST_F(leaving, does_not_freeze_the_listings_if_the_cluster_node_actor_is_stopped) {
  start_nodes();
  nodes_.cluster.system("C").stop(nodes_.cluster.system("C").find("/system/cluster/node"));
  ASSERT_TRUE(
      nodes_.cluster.run_until([&] { return nodes_.cluster.at("C").last_phase == cluster::phase::ended; }, seconds{1}));
  nodes_.cluster.run(milliseconds{100});
  EXPECT_EQ(nodes_.all_refs("C"), paths{});
  EXPECT_TRUE(nodes_.take_listings("C").back().all_refs.empty());
  const std::string reason = refusal_of_registration("C");
  EXPECT_NE(reason.find("/system/cluster/node has failed or was stopped"), std::string::npos) << reason;
  EXPECT_EQ(nodes_.refs("A").size(), 2U);

  nodes_.cluster.join_again("C", {"A"});
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(3); }, seconds{10}));
}

TEST_F(leaving, is_not_reported_as_voluntary_if_the_only_cluster_node_actor_is_stopped) {
  start_nodes(1);
  nodes_.cluster.system("A").stop(nodes_.cluster.system("A").find("/system/cluster/node"));
  nodes_.cluster.run(milliseconds{100});
  EXPECT_NE(nodes_.cluster.at("A").handle->members()->why_ended.find("has failed or was stopped"), std::string::npos);
}

/// A has no registrations, so B's listings do not change when B joins again. B must not wait for such a change before
/// it sends its own registrations.
TEST_F(leaving, and_joining_again_sends_the_registrations_even_if_no_listing_changes) {
  nodes_.start_all(2);
  nodes_.add("B", "host");
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(1); }, seconds{1}));
  leave_and_wait("B");
  nodes_.cluster.run(seconds{1});
  ASSERT_EQ(nodes_.refs("A"), paths{});
  nodes_.cluster.join_again("B", {"A"});
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(1); }, seconds{10}));
}

TEST_F(leaving, does_not_lose_registrations_if_the_new_node_runs_before_join_returns) {
  start_nodes();
  leave_and_wait("C");
  nodes_.cluster.run(milliseconds{100});
  // `join` spawns the new node actor, replaces the actor system's `remote_route`, and then updates the node's handle.
  // The test gives the old route a deleter that runs the actors. So they run before the handle is updated.
  bool has_run = false;
  const auto old_route = nodes_.cluster.system("C").kernel()->route();
  nodes_.cluster.system("C").set_route(
      {old_route.get(), [&](const auto*) { has_run = nodes_.cluster.executor->run() > 0; }});
  nodes_.cluster.join_again("C", {"A"});
  ASSERT_TRUE(has_run);
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(3); }, seconds{10}));
}

TEST_F(leaving, does_not_lose_a_deregistration_that_races_with_joining_again) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    receptionists nodes{seed};
    nodes.start_all(2);
    const auto& old_actor = nodes.add("B", "old");
    const auto& new_actor = nodes.actor("B", "new");
    ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, seconds{1}));
    nodes.cluster.leave("B");
    ASSERT_TRUE(
        nodes.cluster.run_until([&] { return nodes.cluster.at("B").last_phase == cluster::phase::ended; }, seconds{5}));
    nodes.cluster.run(milliseconds{100});
    // The receptionist handles the registration first. Then it finds two messages in its mailbox at once: the
    // deregistration, and the `directory_update` that reports the rejoin.
    nodes.at("B").tell(register_{texts_key, new_actor.ref()});
    nodes.cluster.join_again("B", {"A"});
    (void)nodes.cluster.executor->step();
    nodes.at("B").tell(deregister{texts_key, old_actor.ref()});
    nodes.cluster.run(seconds{3});
    EXPECT_EQ(nodes.refs("A"), paths{"B/user/new"}) << "seed " << seed;
  }
}

TEST_F(leaving, by_force_empties_the_listings_of_the_node_until_it_has_rejoined) {
  nodes_.cluster.settings.membership.keep_majority = true;
  nodes_.cluster.settings.membership.majority_delay = seconds{2};
  start_nodes(5);
  nodes_.cluster.split({"D", "E"});
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.at("D").last_phase == cluster::phase::ended; },
                                       seconds{30}));
  nodes_.cluster.run(milliseconds{10});
  EXPECT_EQ(nodes_.all_refs("D"), paths{}) << "its own actors are hidden too: the majority may replace them";
  EXPECT_TRUE(nodes_.take_listings("D").back().all_refs.empty());
  const std::string reason = refusal_of_registration("D");
  EXPECT_NE(reason.find("had to leave the cluster 'shop'"), std::string::npos) << reason;

  nodes_.cluster.network.heal_all();
  ASSERT_TRUE(nodes_.cluster.run_until([&] { return nodes_.cluster.at("E").last_phase == cluster::phase::ended; },
                                       seconds{30}));
  nodes_.cluster.join_again("D", {"A"});
  nodes_.cluster.join_again("E", {"A"});
  EXPECT_TRUE(nodes_.cluster.run_until([&] { return nodes_.all_nodes_list(5); }, seconds{10}));
}

}  // namespace
}  // namespace muster::receptionist::testing
