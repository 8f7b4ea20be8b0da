#include "muster/placement/test_hosts.hpp"

namespace muster::placement::testing {
namespace {

using a_singleton = hosts;

TEST_F(a_singleton, runs_on_the_oldest_host_and_is_listed_everywhere) {
  start_sender("A");
  start_hosts({"D", "B", "C"});
  EXPECT_EQ(singleton_history_.running_on, names{"D"});
  EXPECT_EQ(singleton_history_.starts, 1U);
  for (const std::string& name : nodes_.running()) {
    const auto lookup_result = services(name).lookup(note_key);
    ASSERT_EQ(lookup_result.refs.size(), 1U);
    EXPECT_EQ(singletons_.at(name).location(), lookup_result.refs[0].address().node);
  }
}

TEST_F(a_singleton, does_not_wait_for_a_member_that_does_not_use_it) {
  nodes_.start("A");
  start_hosts({"B"});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
  // The fixture gives B a singleton and entities. For each, B sent A one `placement::status` before it had its lease
  // and one afterwards. A has neither.
  EXPECT_EQ(nodes_.inspect("A", [](const auto& core) { return core.counters().actors.undelivered; }), 4U);
  EXPECT_EQ(dead_letters_of("B"), 0U);
}

TEST_F(a_singleton, gets_all_messages_in_order_while_its_node_leaves) {
  start_hosts({"A", "B", "C"});
  // `stream` sends a series of numbered messages, and calls the lambda once while it is sending.
  const auto sent = stream({singletons_.at("C").ref()}, [&] { nodes_.leave("A"); });
  EXPECT_EQ(singleton_history_.numbers, sent);
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);
  EXPECT_EQ(singleton_history_.orderly_stops, 1U);
  EXPECT_EQ(nodes_.at("A").last_phase, cluster::phase::ended);
}

TEST_F(a_singleton, gets_all_messages_from_its_own_node_during_the_shutdown_of_that_node) {
  start_hosts({"A", "B"});
  const auto sent = stream({singletons_.at("A").ref()}, [&] { nodes_.system("A").begin_shutdown(); });
  EXPECT_EQ(singleton_history_.numbers, sent);
  EXPECT_TRUE(nodes_.system("A").has_stopped());
  EXPECT_EQ(singletons_.at("A").ref().try_tell({}).error().code, errc::unavailable);
}

TEST_F(a_singleton, restarts_within_100_ms_after_its_node_is_killed) {
  nodes_.settings.membership.keep_majority = true;
  start_hosts({"A", "B", "C"});
  nodes_.network.kill("at-A");
  EXPECT_TRUE(nodes_.run_until([&] { return singleton_history_.running_on.contains("B"); }, milliseconds{100}));
}

TEST_F(a_singleton, stops_in_the_minority_before_the_majority_starts_it) {
  nodes_.settings.membership.keep_majority = true;
  start_hosts({"A", "B", "C"});
  nodes_.split({"A"});
  nodes_.run(seconds{20});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);
  EXPECT_EQ(singleton_history_.orderly_stops, 0U) << "on_stop could overwrite the successor's data";
}

TEST_F(a_singleton, that_allows_a_split_brain_runs_on_both_sides_until_the_partition_heals) {
  options_.allows_split_brain = true;
  start_hosts({"A", "B", "C"});
  nodes_.split({"A"});
  ASSERT_TRUE(nodes_.run_until([&] { return singleton_history_.running_on == names{"A", "B"}; }, seconds{10}));
  nodes_.network.heal_all();
  nodes_.run(seconds{20});
  EXPECT_EQ(singleton_history_.running_on.size(), 1U);
}

TEST_F(a_singleton, does_not_start_twice_when_new_processes_are_partitioned_from_their_seeds) {
  nodes_.settings.membership.keep_majority = true;
  seeds_ = {"A", "B", "C", "D", "E"};
  start_hosts({"A", "B", "C"});
  nodes_.split({"D", "E", "F"});
  start_hosts({"D", "E"});
  seeds_ = {"A"};
  start_hosts({"F"});
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
  EXPECT_EQ(nodes_.at("E").log.values("waiting_for_members", "members_min").at(0), "3");
}

TEST_F(a_singleton, does_not_run_twice_when_the_majority_restarts_behind_a_partition) {
  nodes_.settings.membership.keep_majority = true;
  seeds_ = {"A", "B", "C"};
  start_hosts({"A", "B", "C"});
  singleton_history_.starts = 0;  // a younger host may have been admitted first
  nodes_.split({"A"});
  for (const char* name : {"B", "C"}) nodes_.kill(name, /*quietly=*/true);
  // Unlike `start_hosts`, this lets no time pass between the two starts.
  for (const char* name : {"B", "C"}) {
    start_sender(name);
    host(name);
  }
  nodes_.run(seconds{5});
  EXPECT_EQ(singleton_history_.starts, 1U);
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);
}

TEST_F(a_singleton, does_not_run_twice_when_members_that_left_come_back_behind_a_partition) {
  nodes_.settings.membership.keep_majority = true;
  seeds_ = {"A", "B", "C"};
  start_hosts({"A", "B", "C"});
  singleton_history_.orderly_stops = 0;
  for (const char* name : {"B", "C"}) {
    nodes_.leave(name);
    nodes_.run(seconds{1});
    nodes_.kill(name);
  }
  // A alone is no majority of the three seeds, so it has stopped the singleton.
  EXPECT_EQ(singleton_history_.orderly_stops, 1U) << "on_stop must run, so that the singleton can store its state";
  nodes_.split({"B", "C"});
  start_hosts({"B", "C"});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);

  // C restarts on A's side of a partition. B's right to run the singleton still rests on a vote from C's previous
  // process. So A must not start the singleton until that vote has expired.
  nodes_.kill("C", /*quietly=*/true);
  nodes_.network.heal_all();
  nodes_.split({"A", "C"});
  start_sender("C");
  host("C");
  nodes_.run(seconds{10});
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);
}

TEST_F(a_singleton, does_not_wait_for_missing_seeds_if_another_node_is_already_a_host) {
  nodes_.settings.membership.keep_majority = true;
  seeds_ = {"A", "B", "C", "D", "E"};
  start_hosts({"A", "B", "C"});
  start_sender("D");
  host("D");
  nodes_.run(milliseconds{500});
  // The singleton stays on A, so use the fixture's entities (`carts_`) to see that D already runs actors.
  for (int key = 0; key < 40; ++key) carts_.at("A").ref(std::to_string(key)).tell({});
  nodes_.run(milliseconds{500});
  EXPECT_GT(carts_.at("D").local_count(), 0U);
}

TEST_F(a_singleton, logs_which_member_delays_its_start_when_the_link_to_that_member_is_broken) {
  start_hosts({"A", "B", "C", "D"});
  nodes_.network.cut("at-B", "at-D");
  nodes_.leave("A");
  nodes_.run(seconds{12});
  // The event is logged twice: for the singleton, and for the entities that the fixture also starts.
  EXPECT_EQ(nodes_.at("B").log.values("placement_stalled", "awaited"), (std::vector<std::string>{"D", "D"}));
  nodes_.network.heal_all();
  nodes_.run(seconds{1});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
}

TEST_F(a_singleton, waits_for_members_min_only_at_the_start) {
  options_.members_min = 2;
  start_hosts({"A"});
  EXPECT_EQ(singleton_history_.starts, 0U);
  start_hosts({"B"});
  nodes_.kill("A");
  nodes_.run(seconds{1});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
}

TEST_F(a_singleton, does_not_wait_for_members_min_again_after_a_partition_has_stopped_it) {
  nodes_.settings.membership.keep_majority = true;
  options_.members_min = 3;
  seeds_ = {"A", "B", "C"};
  start_hosts({"A", "B", "C"});
  nodes_.leave("C");
  nodes_.run(seconds{1});
  nodes_.split({"A"});
  ASSERT_TRUE(nodes_.run_until([&] { return singleton_history_.running_on.empty(); }, seconds{10}));
  nodes_.network.heal_all();
  nodes_.run(seconds{15});
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
}

TEST_F(a_singleton, restarts_after_a_failure_at_most_once_a_second) {
  start_hosts({"A"});
  for (int i = 0; i < 25; ++i) {
    singletons_.at("A").tell({note::fails});
    nodes_.run(milliseconds{100});
  }
  EXPECT_EQ(singleton_history_.starts, 4U);
  nodes_.run(seconds{3});
  EXPECT_EQ(services("A").lookup(note_key).refs.size(), 1U);
}

TEST_F(a_singleton, runs_again_when_its_node_joins_again) {
  start_hosts({"A"});
  nodes_.leave("A");
  nodes_.run(seconds{3});
  EXPECT_EQ(singleton_history_.running_on, names{});
  nodes_.join_again("A", {});
  nodes_.run(seconds{3});
  EXPECT_EQ(services("A").lookup(note_key).refs.size(), 1U);
}

TEST_F(a_singleton, delays_a_leave_only_until_the_handover_timeout) {
  options_.handover_timeout = milliseconds{500};
  start_hosts({"A", "B"});
  nodes_.split({"A"});
  nodes_.leave("A");
  nodes_.run(seconds{1});
  EXPECT_EQ(singleton_history_.running_on, names{});
  // The event is logged twice: for the singleton, and for the entities that the fixture also starts.
  EXPECT_EQ(nodes_.at("A").log.values("handover_timed_out", "name").size(), 2U);
}

}  // namespace
}  // namespace muster::placement::testing
