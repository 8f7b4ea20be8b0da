#include "muster/grid/deployment/tracker_fixture.test.hpp"

namespace muster::grid::deployment::tests {
namespace {

using node_session = tracker_fixture;

TEST_F(node_session, uses_the_newest_common_version_or_is_refused) {
  send_from(/*link=*/1, wire::hello{.newest_version = 99, .facts = {.name = "n"}});
  EXPECT_EQ(take<wire::welcome>(/*link=*/1).at(0).version, wire::version_newest);
  send_from(/*link=*/2, wire::hello{.oldest_version = 98, .newest_version = 99, .facts = {.name = "m"}});
  EXPECT_EQ(take<wire::refusal>(/*link=*/2).at(0).reason.code, errc::incompatible);
  EXPECT_EQ(closed, std::set<link_number>{2});
}

struct node_of_an_old_release : tracker_fixture {
  link_number send_hello_of(std::uint8_t process, std::uint32_t newest_version) {
    send_from(++last_link,
              wire::hello{.newest_version = newest_version, .incarnation = uuid{{process}}, .facts = {.name = "n"}});
    return last_link;
  }
  void expect_refusal(link_number link, const std::string& version) {
    EXPECT_EQ(take<wire::refusal>(link).at(0).reason.message,
              "'n' runs Muster " + version + "; this release needs 0.9.0 or later. Upgrade it to 0.9.0 first.");
    EXPECT_TRUE(closed.contains(link));
    EXPECT_TRUE(last_grid_state.nodes.empty());
  }
};

TEST_F(node_of_an_old_release, stays_in_the_status_for_as_long_as_it_calls) {
  for (int attempt = 0; attempt < 5; ++attempt) {
    send_hello_of(/*process=*/1, /*newest_version=*/8);
    pass(30s);
    ASSERT_NE(last_grid_state.refusals.get("n"), nullptr);
  }
  pass(60s);
  EXPECT_TRUE(last_grid_state.refusals.empty());
}

TEST_F(node_of_an_old_release, is_refused_by_its_protocol_version_and_logged_once) {
  expect_refusal(send_hello_of(/*process=*/1, /*newest_version=*/8), "0.7.0 or earlier");
  EXPECT_THAT(std::exchange(log, {}), HasSubstr("node_refused"));
  expect_refusal(send_hello_of(/*process=*/1, /*newest_version=*/8), "0.7.0 or earlier");
  EXPECT_EQ(log, "");
}

TEST_F(node_of_an_old_release, is_refused_by_its_report_until_it_is_upgraded) {
  const auto first = send_hello_of(/*process=*/1, /*newest_version=*/9);
  send_from(first, wire::report{.node = {.daemon = {.version = "0.8.0"}}});
  expect_refusal(first, "0.8.0");
  EXPECT_THAT(std::exchange(log, {}), HasSubstr("node_refused"));
  expect_refusal(send_hello_of(/*process=*/1, /*newest_version=*/9), "0.8.0");
  EXPECT_EQ(log, "");

  const auto upgraded = send_hello_of(/*process=*/2, /*newest_version=*/9);
  EXPECT_EQ(take<wire::welcome>(upgraded).at(0).version, 9U);
  send_from(upgraded, wire::report{.node = {.daemon = {.version = "0.9.0"}}});
  EXPECT_EQ(last_grid_state.nodes.size(), 1U);
}

TEST_F(node_session, is_unavailable_before_the_replica_serves_and_after_it_stops) {
  replica.is_serving = false;
  restart();
  EXPECT_EQ(take<wire::refusal>(send_hello("n")).at(0).reason.code, errc::unavailable);
  replica.is_serving = true;
  publish();
  const auto node = connect("n");
  EXPECT_FALSE(closed.contains(node));
  tracker->handle_stop(now);
  publish();
  EXPECT_TRUE(closed.contains(node));
  EXPECT_EQ(take<wire::refusal>(send_hello("n")).at(0).reason.code, errc::unavailable);
}

TEST_F(node_session, ends_after_the_session_timeout_of_silence) {
  const auto node = connect("n");
  pass(100s);
  paused.insert(node);
  pass(29s);
  EXPECT_EQ(last_grid_state.nodes.size(), 1U);
  pass(2s);
  EXPECT_TRUE(last_grid_state.nodes.empty());
  EXPECT_TRUE(closed.contains(node));
  EXPECT_THAT(log, HasSubstr("NodeSessionTimeout"));
  EXPECT_EQ(tracker->next_deadline(), instant_never);
}

TEST_F(node_session, without_a_timeout_outlasts_any_silence) {
  restart({.session_timeout = 0s});
  paused.insert(connect("n"));
  pass(100s);
  EXPECT_EQ(last_grid_state.nodes.size(), 1U);
}

TEST_F(node_session, outlasts_a_pause_of_the_replica) {
  connect("n");
  now += 100s;
  poll();
  EXPECT_TRUE(closed.empty());
}

TEST_F(node_session, is_replaced_immediately_when_the_same_node_process_connects_again) {
  const auto first = connect("n");
  const auto second = connect("n");
  EXPECT_EQ(closed, std::set{first});
  disconnect(first);
  EXPECT_EQ(take<wire::welcome>(second).size(), 1U);
  EXPECT_EQ(last_grid_state.nodes.find("n")->address, "address 2");
}

// A *duplicate node* is another process that claims the name of a node that has a session.
TEST_F(node_session, is_refused_to_a_duplicate_node_if_the_connected_node_still_answers) {
  connect("n");
  const auto duplicate = send_hello("n", /*incarnation=*/2);
  const auto reason = take<wire::refusal>(duplicate).at(0).reason;
  EXPECT_EQ(reason.code, errc::already_exists);
  EXPECT_THAT(reason.message, HasSubstr("address 1")) << "the refusal names the address of the connected node";
  EXPECT_EQ(closed, std::set{duplicate});
}

TEST_F(node_session, goes_to_the_duplicate_node_when_the_old_link_closes) {
  const auto old_link = connect("n");
  paused.insert(old_link);
  const auto duplicate = send_hello("n", /*incarnation=*/2);
  EXPECT_TRUE(inboxes[duplicate].empty());
  EXPECT_EQ(take<wire::refusal>(send_hello("n", /*incarnation=*/3)).at(0).reason.code, errc::unavailable);
  disconnect(old_link);
  EXPECT_EQ(take<wire::welcome>(duplicate).size(), 1U);
}

TEST_F(node_session, goes_to_the_duplicate_node_after_two_seconds_if_the_node_does_not_answer_a_new_ping) {
  const auto old_link = connect("n");
  paused.insert(old_link);
  pass(1s);
  const auto duplicate = send_hello("n", /*incarnation=*/2);
  // This pong answers the ping from before the duplicate node appeared, so it does not prove that the node is still
  // alive.
  send_from(old_link, wire::pong{});
  pass(1999ms);
  EXPECT_TRUE(inboxes[duplicate].empty());
  pass(1ms);
  EXPECT_EQ(take<wire::welcome>(duplicate).size(), 1U);
  EXPECT_EQ(closed, std::set{old_link});
}

TEST_F(node_session, stays_when_the_duplicate_node_leaves) {
  paused.insert(connect("n"));
  disconnect(send_hello("n", /*incarnation=*/2));
  pass(5s);
  EXPECT_TRUE(closed.empty());
}

TEST_F(node_session, gets_a_replica_status_when_a_replica_joins_but_not_when_an_application_changes) {
  const auto node = connect("n");
  deploy(application_with({{"a"}}));
  EXPECT_TRUE(take<wire::replica_status>(node).empty());
  replica.status.replicas.push_back({.name = "slave"});
  publish();
  EXPECT_EQ(take<wire::replica_status>(node).at(0).replicas.at(0).name, "slave");
}

TEST_F(node_session, ends_when_the_node_breaks_the_protocol_or_a_limit) {
  restart({.nodes_max = 1, .servers_max = 1});
  send_from(/*link=*/99, wire::pong{});
  EXPECT_TRUE(closed.contains(99));
  EXPECT_TRUE(closed.contains(send_hello("")));
  EXPECT_TRUE(closed.contains(connect("n", {inactive("a"), inactive("b")})));
  const auto node = connect("n");
  EXPECT_EQ(take<wire::refusal>(send_hello("m")).at(0).reason.code, errc::limit_exceeded);
  send_from(node, wire::hello{.facts = {.name = "other"}});
  EXPECT_TRUE(last_grid_state.nodes.empty());
}

}  // namespace
}  // namespace muster::grid::deployment::tests
