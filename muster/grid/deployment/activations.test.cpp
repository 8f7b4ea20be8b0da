#include "muster/grid/deployment/tracker_fixture.test.hpp"

namespace muster::grid::deployment::tests {
namespace {

/// Node "n" has two inactive servers, "a" and "b". Each server has one adapter, with the same id as the server.
class activation : public tracker_fixture {
 public:
  activation() {
    deploy(application_with({{"a"}, {"b"}}));
    node = connect("n", {inactive("a"), inactive("b")});
  }

  ticket locate(const std::string& id, names candidate_adapters) {
    const auto caller = next_ticket();
    tracker->handle_locate(caller, id, {std::move(candidate_adapters)}, now);
    poll();
    return caller;
  }

  /// The adapters that the node was asked to activate since the last call.
  names requested_adapters() {
    names adapters;
    for (const auto& request : take<wire::request>(node)) {
      adapters.push_back(std::get<wire::activate_adapter>(request.content).adapter);
      last_request_id = request.id;
    }
    return adapters;
  }

  void fail_last_request() { send_from(node, wire::reply{last_request_id, error{errc::unavailable, "exit code 3"}}); }

  link_number node{0};  ///< the link to node "n"
  std::uint64_t last_request_id{0};
};

TEST_F(activation, happens_once_for_any_number_of_callers) {
  locate("a", {"a"});
  EXPECT_EQ(requested_adapters(), names{"a"});
  for (int i = 0; i < 8; ++i) locate("a", {"a"});
  locate("group", {"a", "b"});
  EXPECT_EQ(requested_adapters(), names{});
  EXPECT_TRUE(answers.empty());
  send_from(node, wire::report{{active("a")}});
  EXPECT_EQ(answers.size(), 10U);
  EXPECT_EQ(tracker->waiting_locates(), 0U);
}

TEST_F(activation, tries_each_member_of_a_group_once_and_logs_why_it_failed) {
  const auto caller = locate("group", {"a", "b"});
  EXPECT_EQ(requested_adapters(), names{"a"});
  fail_last_request();
  EXPECT_EQ(requested_adapters(), names{"b"});
  EXPECT_FALSE(answers.contains(caller));
  fail_last_request();
  EXPECT_EQ(requested_adapters(), names{});
  EXPECT_TRUE(answers.contains(caller));
  EXPECT_THAT(log, HasSubstr("activation_failed the adapter could not be activated on demand: exit code 3"));
}

TEST_F(activation, failure_makes_the_server_a_last_resort_for_a_while) {
  locate("a", {"a"});
  EXPECT_EQ(requested_adapters(), names{"a"});
  fail_last_request();
  EXPECT_EQ(last_grid_state.activity.servers.find("a")->startability, locator::startability::last_resort);
  locate("a", {"a"});
  EXPECT_EQ(requested_adapters(), names{"a"});
  pass(6s);  // longer than `options::failure_pause`
  EXPECT_EQ(last_grid_state.activity.servers.find("a")->startability, locator::startability::startable);
}

TEST_F(activation, of_another_member_begins_while_the_first_member_hangs) {
  const auto caller = locate("group", {"a", "b"});
  pass(3s);
  EXPECT_EQ(requested_adapters(), (names{"a", "b"}));
  send_from(node, wire::report{{active("b")}});
  pass(1100ms);
  EXPECT_TRUE(answers.contains(caller));
}

TEST_F(activation, each_caller_waits_for_the_member_that_the_policy_chose_for_it) {
  const auto first = locate("group", {"a", "b"});
  const auto second = locate("group", {"b", "a"});
  send_from(node, wire::report{{active("a")}});
  pass(1s);
  EXPECT_TRUE(answers.contains(first));
  EXPECT_FALSE(answers.contains(second));
  send_from(node, wire::report{{active("b")}});
  EXPECT_TRUE(answers.contains(second));
}

TEST_F(activation, the_first_of_several_slow_members_does_not_get_all_clients) {
  const auto caller = locate("group", {"b", "a"});
  locate("group", {"a", "b"});
  EXPECT_EQ(requested_adapters(), (names{"b", "a"}));
  pass(3s);
  send_from(node, wire::report{{active("a")}});
  send_from(node, wire::reply{last_request_id});
  pass(2s);
  EXPECT_FALSE(answers.contains(caller));
  pass(2s);
  EXPECT_TRUE(answers.contains(caller));
}

TEST_F(activation, waits_for_the_first_report_after_the_replica_has_started) {
  restart();
  const auto running_server_caller = locate("a", {"a"});
  locate("b", {"b"});
  pass(3s);
  EXPECT_TRUE(answers.empty());
  node = connect("n", {active("a"), inactive("b")});
  EXPECT_TRUE(answers.contains(running_server_caller));
  EXPECT_EQ(requested_adapters(), names{"b"});
}

TEST_F(activation, the_first_node_that_connects_to_a_restarted_replica_does_not_get_all_clients) {
  deploy(application_with({{"a"}, {.adapter = "b", .node = "other"}}));
  restart();
  const auto caller = locate("group", {"b", "a"});
  connect("n", {active("a")});
  EXPECT_FALSE(answers.contains(caller));
  pass(3s);  // The other node stays away.
  EXPECT_TRUE(answers.contains(caller));
}

TEST_F(activation, is_repeated_when_the_node_connects_again) {
  locate("a", {"a"});
  node = connect("n", {inactive("a")});
  EXPECT_EQ(requested_adapters(), names{"a"});
  EXPECT_TRUE(answers.empty());
}

TEST_F(activation, of_a_slow_server_does_not_fail_its_callers_when_the_node_reloads) {
  const auto caller = locate("a", {"a"});
  pass(10s);
  send_from(node, wire::reload_notice{});
  pass(3s);
  EXPECT_FALSE(answers.contains(caller));
  connect("n", {active("a")});
  EXPECT_TRUE(answers.contains(caller));
}

TEST_F(activation, ends_when_the_server_is_removed_or_its_node_is_silent) {
  const auto removed_server_caller = locate("a", {"a"});
  const auto silent_node_caller = locate("b", {"b"});
  deploy(application_with({{"b"}}));
  EXPECT_TRUE(answers.contains(removed_server_caller));
  paused.insert(node);  // the node stops answering pings
  pass(4s);
  EXPECT_TRUE(answers.contains(silent_node_caller));
}

TEST_F(activation, fails_if_too_many_callers_wait_or_the_replica_stops_but_active_adapters_stay_known) {
  restart({.waiting_locates_max = 1});
  connect("n", {inactive("a"), active("b")});
  const auto waiting_caller = locate("a", {"a"});
  EXPECT_FALSE(answers.at(locate("a", {"a"})));
  tracker->handle_stop(now);
  poll();
  EXPECT_FALSE(answers.at(waiting_caller));
  EXPECT_NE(last_grid_state.activity.adapters.find("b"), nullptr);
}

}  // namespace
}  // namespace muster::grid::deployment::tests
