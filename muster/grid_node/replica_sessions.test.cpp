#include <gtest/gtest.h>

#include "muster/grid_node/test_node.hpp"

namespace muster::grid_node {
namespace {

using namespace std::chrono_literals;
using namespace node_protocol;

TEST(sessions, a_listed_replica_is_tried_until_it_leaves_the_list) {
  test_node grid;
  grid.connect(1, {.is_master = true, .replicas = {{"Master", proxy_at(1)}, {"slave", proxy_at(2)}}});
  for (std::size_t attempts = 2; attempts != 10; ++attempts) {
    ASSERT_EQ(grid.new_links.size(), attempts);
    EXPECT_EQ(grid.new_links.back().replica, proxy_at(2));
    grid.core.handle_closed(grid.new_links.back().link, "refused", grid.now);
    grid.pass(1s);
  }
  grid.receive(replica_status{.is_master = true});
  grid.pass(60s);
  EXPECT_EQ(grid.new_links.size(), 10U);
}

TEST(sessions, a_silent_replica_gets_a_new_link) {
  test_node grid;
  const auto first = grid.connect(1, {}, 30s);
  grid.pass(29s);
  grid.receive(ping{});
  grid.pass(29s);
  EXPECT_TRUE(grid.closed_links.empty());
  grid.pass(2s);
  EXPECT_EQ(grid.closed_links, std::vector{first});
  EXPECT_EQ(grid.new_links.size(), 2U);
}

TEST(sessions, a_node_does_not_reopen_its_old_link_to_a_replica_that_it_reaches_at_another_address) {
  test_node grid;
  const auto former = grid.connect(1);
  grid.connect(2, {.is_master = true, .replicas = {{"Master", proxy_at(2)}}});
  grid.core.handle_closed(former, "the node has connected again", grid.now);
  grid.pass(60s);
  EXPECT_EQ(grid.new_links.size(), 2U);
}

TEST(sessions, a_new_session_gets_the_state_of_all_servers) {
  test_node grid;
  grid.run(test_plan());
  grid.connect(2, {});
  EXPECT_EQ(grid.reported().state, server_state::active);
}

TEST(sessions, a_node_whose_name_is_taken_stops_only_if_it_has_no_servers_yet) {
  const refusal taken{{errc::already_exists, "the name is taken"}};
  test_node second;
  second.connect(1);
  second.receive(taken);
  EXPECT_TRUE(second.core.has_stopped());
  EXPECT_EQ(second.core.failure(), "the name is taken");
  test_node first;
  first.run(test_plan());
  first.receive(taken);
  EXPECT_EQ(first.steps(), "");
}

TEST(source, a_slave_that_is_behind_or_has_another_database_does_not_replace_a_lost_master) {
  test_node grid;
  const auto master = grid.connect(1);
  grid.receive(assignment{.log_position = {.serial = 5}, .is_complete = true});
  const auto foreign = grid.connect(2, {.log_position = {.database = uuid::random(grid.random), .serial = 9}});
  const auto behind = grid.connect(3, {.log_position = {.serial = 4}});
  grid.core.handle_closed(master, "killed", grid.now);
  grid.pass(1s);
  EXPECT_FALSE(grid.subscribes_to(foreign));
  EXPECT_FALSE(grid.subscribes_to(behind));
  grid.receive(ping{{.serial = 5}});
  EXPECT_TRUE(grid.subscribes_to(behind));
}

TEST(source, a_master_of_an_earlier_term_is_not_obeyed) {
  test_node grid;
  const auto slave = grid.connect(1, {.log_position = {.term = 2}});
  grid.connect(2, {.is_master = true, .log_position = {.term = 1}});
  grid.assign(test_plan());
  EXPECT_TRUE(grid.subscribes_to(slave));
  EXPECT_EQ(grid.steps(), "");
}

TEST(source, a_node_deletes_no_data_for_a_deposed_master_even_if_no_other_replica_is_reachable) {
  test_node grid;
  const auto successor = grid.connect(1, {.is_master = true, .log_position = {.term = 2}});
  grid.receive(assignment{.log_position = {.term = 2}, .is_complete = true, .servers = {test_plan()}});
  grid.core.handle_closed(successor, "partition", grid.now);
  grid.connect(2, {.is_master = true, .log_position = {.term = 1}});
  grid.receive(assignment{.log_position = {.term = 1}, .is_complete = true, .removed = {{"s"}}});
  EXPECT_EQ(grid.steps(), "install");
}

TEST(source, a_starting_node_waits_briefly_for_the_master_that_a_slave_names) {
  test_node grid;
  const auto slave = grid.connect(2, {.replicas = {{"Master", proxy_at(1)}}});
  EXPECT_FALSE(grid.subscribes_to(slave));
  grid.pass(500ms);
  EXPECT_TRUE(grid.subscribes_to(slave));
}

}  // namespace
}  // namespace muster::grid_node
