#include <string>

#include "muster/actor/kernel_state.hpp"
#include "muster/receptionist/test_receptionists.hpp"

/// Tests of a node that leaves its cluster, voluntarily or by force, and joins again.
namespace muster::receptionist::testing {
namespace {

/// `begin` starts the nodes and registers one actor on each.
class leaving : public ::testing::Test {
 protected:
  void begin(std::size_t count = 3) {
    r_.start_all(count);
    for (std::size_t i = 0; i < count; ++i) r_.add(test_cluster::name_of(i), "host");
    ASSERT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(count); }, seconds{1}));
  }
  /// Registers a new actor under `texts_key`. Returns the reason for the refusal, or an empty string on success.
  std::string refusal_of_registration(const std::string& on) {
    const auto service = r_.c.system(on).spawn<text_message>("", [](const text_message&) {});
    auto answer = r_.c.system(on).ask<registered>(
        r_.at(on).ref(),
        [&](auto to) {
          return request{register_{texts_key, service, to}};
        },
        minutes{1});
    EXPECT_TRUE(r_.c.run_until([&] { return answer.wait_for(seconds{0}) == std::future_status::ready; }, seconds{1}));
    const auto got = answer.get();
    return got ? std::string{} : got.error().message;
  }

  receptionists r_;
};

/// Looks up an actor every millisecond and sends it a message.
TEST_F(leaving, loses_no_message_sent_to_a_listed_actor) {
  for (const bool ends_system : {false, true}) {
    receptionists r;
    r.start_all(3);
    const auto& worker = r.add("C", "worker");
    ASSERT_TRUE(r.c.run_until([&] { return r.all_nodes_list(1); }, seconds{1}));
    bool left = false;
    std::size_t told = 0;
    const auto kept = [&] { return worker.messages().size(); };
    for (int i = 0; i < 1000; ++i) {
      if (i == 100 && ends_system) r.c.system("C").begin_shutdown();
      if (i == 100 && !ends_system) r.c.at("C").handle->leave([&] { left = true; });
      for (const auto& one : r.at("A").lookup(texts_key).refs) {
        ++told;
        one.tell({std::to_string(i)});
      }
      r.c.run(milliseconds{1});
    }
    EXPECT_GE(told, 100U);
    EXPECT_EQ(kept(), told);
    EXPECT_EQ(r.c.system("A").dead_letters().count(), 0U);
    EXPECT_TRUE(ends_system ? r.c.system("C").has_stopped() : left);
  }
}

TEST_F(leaving, loses_no_message_of_a_sender_that_still_lists_an_actor_of_the_leaving_node) {
  r_.start_all(3);
  const auto& worker = r_.add("C", "worker");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(1); }, seconds{1}));
  r_.c.run(seconds{1});
  r_.c.network.stall(test_cluster::address_of("A"), milliseconds{600});
  r_.c.leave("C");
  r_.c.run(milliseconds{590});
  EXPECT_TRUE(r_.c.at("B").handle->members()->find(worker.ref().address().node)) << "C has not left yet";
  for (const auto& ref : r_.at("A").lookup(texts_key).refs) ref.tell({"late"});
  EXPECT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, milliseconds{500}));
  EXPECT_EQ(worker.messages().size(), 1U);
}

TEST_F(leaving, does_not_wait_for_a_peer_that_is_killed_before_it_confirms) {
  begin();
  r_.c.leave("C");
  r_.c.kill("A");
  EXPECT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, seconds{1}));
}

TEST_F(leaving, delivers_the_last_message_of_a_node_without_registrations) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    receptionists r{seed};
    r.start_all(3);
    const auto& worker = r.add("A", "worker");
    ASSERT_TRUE(r.c.run_until([&] { return r.all_nodes_list(1); }, seconds{1}));
    for (const auto& one : r.at("C").lookup(texts_key).refs) one.tell({"farewell"});
    bool left = false;
    r.c.at("C").handle->leave([&] { left = true; });
    EXPECT_TRUE(r.c.run_until([&] { return left; }, seconds{5}));
    r.c.run(seconds{1});
    EXPECT_EQ(worker.messages().size(), 1U) << "seed " << seed;
  }
}

TEST_F(leaving, keeps_local_actors_listed_and_refuses_new_registrations_with_a_reason) {
  begin();
  (void)r_.take_listings("C");
  r_.c.leave("C");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, seconds{5}));
  r_.c.run(milliseconds{10});
  EXPECT_EQ(r_.refs("C"), paths{"/user/host"});
  const auto news = r_.take_listings("C");
  ASSERT_FALSE(news.empty());
  EXPECT_EQ(paths_of(news.back().all_refs), paths{"/user/host"});
  EXPECT_NE(refusal_of_registration("C").find("this node has left the cluster 'shop'"), std::string::npos);
  EXPECT_EQ(r_.refs("A").size(), 2U);
}

TEST_F(leaving, allows_joining_again) {
  begin();
  r_.c.leave("C");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, seconds{5}));
  r_.c.system("C").stop(r_.c.system("C").find("/user/host"));
  const auto& later = r_.actor("C", "later");
  r_.c.run(milliseconds{10});
  (void)r_.take_listings("C");

  r_.c.join_again("C", {"A"});
  r_.at("C").tell(register_{texts_key, later.ref()});
  EXPECT_TRUE(r_.c.run_until([&] { return r_.c.all_joined() && r_.refs("C").size() == 4; }, seconds{5}));
  EXPECT_EQ(r_.take_listings("C").back().refs.size(), 4U) << "its subscribers are notified";
  EXPECT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(4); }, seconds{1}))
      << "the registration without while_alive() is restored too";
  EXPECT_EQ(refusal_of_registration("C"), "");
}

TEST_F(leaving, does_not_freeze_the_listings_if_the_actor_of_the_node_is_stopped) {
  begin();
  r_.c.system("C").stop(r_.c.system("C").find("/system/cluster/node"));
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, seconds{1}));
  r_.c.run(milliseconds{100});
  EXPECT_EQ(r_.all_refs("C"), paths{});
  EXPECT_TRUE(r_.take_listings("C").back().all_refs.empty());
  const std::string why = refusal_of_registration("C");
  EXPECT_NE(why.find("/system/cluster/node has failed or was stopped"), std::string::npos) << why;
  EXPECT_EQ(r_.refs("A").size(), 2U);

  r_.c.join_again("C", {"A"});
  EXPECT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(3); }, seconds{10}));
}

TEST_F(leaving, is_not_reported_as_voluntary_if_the_actor_of_a_lone_node_is_stopped) {
  begin(1);
  r_.c.system("A").stop(r_.c.system("A").find("/system/cluster/node"));
  r_.c.run(milliseconds{100});
  EXPECT_NE(r_.c.at("A").handle->members()->why_ended.find("has failed or was stopped"), std::string::npos);
}

TEST_F(leaving, does_not_withhold_its_registrations_after_joining_a_cluster_that_has_none) {
  r_.start_all(2);
  r_.add("B", "host");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(1); }, seconds{1}));
  r_.c.leave("B");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("B").last_phase == cluster::phase::ended; }, seconds{5}));
  r_.c.run(seconds{1});
  ASSERT_EQ(r_.refs("A"), paths{});
  r_.c.join_again("B", {"A"});
  EXPECT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(1); }, seconds{10}));
}

TEST_F(leaving, does_not_lose_registrations_if_the_new_node_runs_before_join_returns) {
  begin();
  r_.c.leave("C");
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("C").last_phase == cluster::phase::ended; }, seconds{5}));
  r_.c.run(milliseconds{100});
  // `join` releases the old route after it has spawned the new node, and before it updates the handle.
  bool has_run = false;
  const auto old_route = r_.c.system("C").kernel()->route();
  r_.c.system("C").set_route({old_route.get(), [&](const auto*) { has_run = r_.c.executor->run() > 0; }});
  r_.c.join_again("C", {"A"});
  ASSERT_TRUE(has_run);
  EXPECT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(3); }, seconds{10}));
}

TEST_F(leaving, does_not_lose_a_deregistration_that_races_with_joining_again) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    receptionists r{seed};
    r.start_all(2);
    const auto& old_actor = r.add("B", "old");
    const auto& new_actor = r.actor("B", "new");
    ASSERT_TRUE(r.c.run_until([&] { return r.all_nodes_list(1); }, seconds{1}));
    r.c.leave("B");
    ASSERT_TRUE(r.c.run_until([&] { return r.c.at("B").last_phase == cluster::phase::ended; }, seconds{5}));
    r.c.run(milliseconds{100});
    // The receptionist handles the registration first, and then the deregistration in one turn with the node's news.
    r.at("B").tell(register_{texts_key, new_actor.ref()});
    r.c.join_again("B", {"A"});
    (void)r.c.executor->step();
    r.at("B").tell(deregister{texts_key, old_actor.ref()});
    r.c.run(seconds{3});
    EXPECT_EQ(r.refs("A"), paths{"B/user/new"}) << "seed " << seed;
  }
}

TEST_F(leaving, by_force_empties_the_listings_of_the_node_until_it_has_rejoined) {
  r_.c.settings.membership.keep_majority = true;
  r_.c.settings.membership.majority_delay = seconds{2};
  begin(5);
  r_.c.split({"D", "E"});
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("D").last_phase == cluster::phase::ended; }, seconds{30}));
  r_.c.run(milliseconds{10});
  EXPECT_EQ(r_.all_refs("D"), paths{}) << "its own actors are hidden too: the majority may replace them";
  EXPECT_TRUE(r_.take_listings("D").back().all_refs.empty());
  const std::string why = refusal_of_registration("D");
  EXPECT_NE(why.find("had to leave the cluster 'shop'"), std::string::npos) << why;

  r_.c.network.heal_all();
  ASSERT_TRUE(r_.c.run_until([&] { return r_.c.at("E").last_phase == cluster::phase::ended; }, seconds{30}));
  r_.c.join_again("D", {"A"});
  r_.c.join_again("E", {"A"});
  EXPECT_TRUE(r_.c.run_until([&] { return r_.all_nodes_list(5); }, seconds{10}));
}

}  // namespace
}  // namespace muster::receptionist::testing
