#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using namespace protocol;

TEST(sessions, a_listed_replica_is_tried_until_it_leaves_the_list) {
  test_node node;
  node.connect(/*port=*/1, {.is_master = true, .replicas = {{"Master", proxy_at(1)}, {"slave", proxy_at(2)}}});
  for (std::size_t attempts = 2; attempts != 10; ++attempts) {
    ASSERT_EQ(node.new_links.size(), attempts);
    EXPECT_EQ(node.new_links.back().replica, proxy_at(2));
    node.core.handle_closed(node.new_links.back().link, "refused", node.now);
    node.advance_time(1s);
  }
  node.receive(replica_status{.is_master = true});
  node.advance_time(60s);
  EXPECT_EQ(node.new_links.size(), 10U);
}

TEST(sessions, a_listed_replica_without_a_session_is_reported_after_a_while) {
  test_node node;
  node.connect(/*port=*/1, {.is_master = true, .replicas = {{"slave", proxy_at(2)}}});
  node.advance_time(7s);
  EXPECT_TRUE(node.sent<unreached_replicas>(node.link).empty());
  node.advance_time(6s);
  node.receive(replica_status{.is_master = true});
  EXPECT_EQ(node.sent<unreached_replicas>(node.link),
            (std::vector<unreached_replicas>{{{{"slave", replica_port::internal}}}, {}}));
}

TEST(sessions, a_replica_of_version_9_gets_no_log_notice) {
  test_node node;
  const auto current = node.connect(/*port=*/1);
  node.core.handle_replica_found(proxy_at(2), found_by::configuration, node.now);
  node.advance_time({});
  node.link = node.new_links.back().link;
  node.core.handle_connected(node.link, node.now);
  node.receive(welcome{.version = 9, .replica = "slave"});
  node.core.handle_log_changed("s", node.now);
  node.receive(ping{});
  EXPECT_EQ(node.sent<log_notice>(current).size(), 1U);
  EXPECT_EQ(node.sent<pong>(node.link).size(), 1U);
  EXPECT_TRUE(node.sent<log_notice>(node.link).empty());
}

TEST(sessions, a_locator_that_stops_answering_is_reported_within_30_s) {
  test_node node;
  node.connect(/*port=*/1, {.is_master = true, .replicas = {{"Master", proxy_at(1)}}});
  const auto run_for = [&](duration time, bool does_locator_answer) {
    for (const auto end = node.now + time; node.now < end; node.advance_time(1s)) {
      if (does_locator_answer) node.core.handle_replica_found(proxy_at(1), found_by::configuration, node.now);
      node.receive(ping{});
    }
  };
  run_for(120s, /*does_locator_answer=*/true);
  EXPECT_TRUE(node.sent<unreached_replicas>(node.link).empty());
  run_for(25s, /*does_locator_answer=*/false);
  run_for(1s, /*does_locator_answer=*/true);
  EXPECT_EQ(node.sent<unreached_replicas>(node.link),
            (std::vector<unreached_replicas>{{{{"Master", replica_port::client}}}, {}}));
}

TEST(sessions, a_replica_of_0_9_0_gets_no_message_that_it_cannot_read) {
  test_node node;
  node.core.handle_replica_found(proxy_at(1), found_by::configuration, node.now);
  node.turn();
  node.link = node.new_links.back().link;
  node.core.handle_connected(node.link, node.now);
  node.receive(welcome{.version = 9, .status = {.is_master = true, .replicas = {{"slave", proxy_at(2)}}}});
  node.advance_time(60s);
  EXPECT_TRUE(node.sent<unreached_replicas>(node.link).empty());
}

TEST(sessions, a_replica_of_an_old_release_is_refused_and_logged_once) {
  test_node node;
  for (std::size_t attempts = 1; attempts != 4; ++attempts) {
    node.core.handle_replica_found(proxy_at(1), found_by::configuration, node.now);
    node.turn();
    if (attempts != 1) node.advance_time(6s);
    ASSERT_EQ(node.new_links.size(), attempts);
    node.link = node.new_links.back().link;
    node.core.handle_connected(node.link, node.now);
    node.receive(welcome{.version = 8, .replica = "old"});
    EXPECT_EQ(node.closed_links.back(), node.link);
  }
  EXPECT_EQ(std::ranges::count(node.events, "replica_too_old"), 1);
  EXPECT_EQ(std::ranges::count(node.events, "session_opened") + std::ranges::count(node.events, "session_failed"), 0);
  EXPECT_EQ(node.core.view().failures,
            std::vector<std::string>{
                "'old' runs Muster 0.7.0 or earlier; this release needs 0.9.0 or later. Upgrade it to 0.9.0 first."});
}

TEST(sessions, a_silent_replica_gets_a_new_link) {
  test_node node;
  const auto first = node.connect(/*port=*/1, /*status=*/{}, /*session_timeout=*/30s);
  node.advance_time(29s);
  node.receive(ping{});
  node.advance_time(29s);
  EXPECT_TRUE(node.closed_links.empty());
  node.advance_time(2s);
  EXPECT_EQ(node.closed_links, std::vector{first});
  EXPECT_EQ(node.new_links.size(), 2U);
}

TEST(sessions, a_node_does_not_reopen_its_old_link_to_a_replica_that_it_reaches_at_another_address) {
  test_node node;
  const auto old_link = node.connect(/*port=*/1);
  node.connect(/*port=*/2, {.is_master = true, .replicas = {{"Master", proxy_at(2)}}});
  node.core.handle_closed(old_link, "the node has connected again", node.now);
  node.advance_time(60s);
  EXPECT_EQ(node.new_links.size(), 2U);
}

TEST(sessions, a_new_session_gets_the_state_of_all_servers) {
  test_node node;
  node.run_server(test_plan());
  node.connect(/*port=*/2, /*status=*/{});
  EXPECT_EQ(node.reported().state, server_state::active);
}

TEST(sessions, a_node_whose_name_is_taken_stops_only_if_it_has_no_servers_yet) {
  const refusal name_taken{{errc::already_exists, "the name is taken"}};
  test_node starting_node;
  starting_node.connect(/*port=*/1);
  starting_node.receive(name_taken);
  EXPECT_TRUE(starting_node.core.has_stopped());
  EXPECT_EQ(starting_node.core.failure(), "the name is taken");
  test_node running_node;
  running_node.run_server(test_plan());
  running_node.receive(name_taken);
  EXPECT_EQ(running_node.take_steps(), "") << "the node must not begin to stop its server";
}

// The *source* is the replica that tells the node which servers to run.

TEST(source, a_slave_that_is_behind_or_has_another_database_does_not_replace_a_lost_master) {
  test_node node;
  const auto master = node.connect(/*port=*/1);
  node.receive(assignment{.log_position = {.serial = 5}, .is_complete = true});
  const auto foreign_slave =
      node.connect(/*port=*/2, {.log_position = {.database = uuid::random(node.random), .serial = 9}});
  const auto lagging_slave = node.connect(/*port=*/3, {.log_position = {.serial = 4}});
  node.core.handle_closed(master, "killed", node.now);
  node.advance_time(1s);
  EXPECT_FALSE(node.subscribes_to(foreign_slave));
  EXPECT_FALSE(node.subscribes_to(lagging_slave));
  node.receive(ping{{.serial = 5}});
  EXPECT_TRUE(node.subscribes_to(lagging_slave));
}

TEST(source, a_master_of_an_earlier_term_is_not_obeyed) {
  test_node node;
  const auto slave = node.connect(/*port=*/1, {.log_position = {.term = 2}});
  node.connect(/*port=*/2, {.is_master = true, .log_position = {.term = 1}});
  node.assign(test_plan());
  EXPECT_TRUE(node.subscribes_to(slave));
  EXPECT_EQ(node.take_steps(), "");
}

TEST(source, a_node_deletes_no_data_for_a_deposed_master_even_if_no_other_replica_is_reachable) {
  test_node node;
  const auto successor = node.connect(/*port=*/1, {.is_master = true, .log_position = {.term = 2}});
  node.receive(assignment{.log_position = {.term = 2}, .is_complete = true, .servers = {test_plan()}});
  node.core.handle_closed(successor, "partition", node.now);
  node.connect(/*port=*/2, {.is_master = true, .log_position = {.term = 1}});
  node.receive(assignment{.log_position = {.term = 1}, .is_complete = true, .removed = {{"s"}}});
  EXPECT_EQ(node.take_steps(), "install");
}

TEST(source, a_running_node_obeys_a_master_of_another_database_only_if_its_configuration_names_it) {
  for (const auto origin : {found_by::referral, found_by::discovery, found_by::configuration, found_by::last_address}) {
    test_node node;
    node.assign(test_plan());
    node.core.handle_closed(node.link, "restart", node.now);
    const auto other = node.connect(/*port=*/2, {.is_master = true, .log_position = {.database = uuid{{7}}}},
                                    /*session_timeout=*/{}, origin);
    EXPECT_EQ(node.subscribes_to(other), origin == found_by::configuration);
  }
}

TEST(source, a_new_node_does_not_join_the_grid_at_an_address_that_dns_has_not_confirmed) {
  test_node node;
  node.core.handle_replica_found(proxy_at(1), found_by::last_address, node.now);
  node.advance_time(10s);
  EXPECT_TRUE(node.new_links.empty());
  EXPECT_TRUE(node.subscribes_to(node.connect(/*port=*/1)));
}

TEST(source, a_starting_node_does_not_obey_a_strange_master_at_an_address_that_its_slave_lists) {
  test_node node;
  const auto slave = node.connect(/*port=*/2, {.replicas = {{"former", proxy_at(3)}}});
  const auto foreign_replica = node.connect(/*port=*/3, {.is_master = true, .log_position = {.database = uuid{{7}}}},
                                            /*session_timeout=*/{}, found_by::referral);
  node.advance_time(500ms);
  EXPECT_FALSE(node.subscribes_to(foreign_replica));
  EXPECT_TRUE(node.subscribes_to(slave));
}

TEST(source, a_starting_node_waits_briefly_for_the_master_that_a_slave_names) {
  test_node node;
  const auto slave = node.connect(/*port=*/2, {.replicas = {{"Master", proxy_at(1)}}});
  EXPECT_FALSE(node.subscribes_to(slave));
  node.advance_time(500ms);
  EXPECT_TRUE(node.subscribes_to(slave));
}

}  // namespace
}  // namespace muster::grid::node
