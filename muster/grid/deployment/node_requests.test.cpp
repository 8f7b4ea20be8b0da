#include "muster/grid/deployment/tracker_fixture.test.hpp"

namespace muster::grid::deployment::tests {
namespace {

class node_request : public tracker_fixture {
 public:
  node_request() { deploy(application_with({{"a"}})); }

  ticket send_request(wire::command command = wire::start_server{"a"}, const std::string& node = "n") {
    const auto caller = next_ticket();
    tracker->handle_request(caller, node, std::move(command), now);
    poll();
    return caller;
  }

  [[nodiscard]] bool has_failed(ticket caller, failure_origin origin) const {
    return answers.contains(caller) && !answers.at(caller) && answers.at(caller).error().origin == origin;
  }
};

TEST_F(node_request, distinguishes_a_refusal_by_the_node_from_an_unreachable_node) {
  EXPECT_TRUE(has_failed(send_request(), failure_origin::unreachable));
  const auto node = connect("n");
  const auto refused_request = send_request();
  const wire::reply reply{take<wire::request>(node).at(0).id, error{errc::unavailable, "no such file"}};
  send_from(connect("m"), reply);
  EXPECT_FALSE(answers.contains(refused_request)) << "only the node that was asked can answer";
  send_from(node, reply);
  send_from(node, reply);
  EXPECT_TRUE(has_failed(refused_request, failure_origin::node));
  const auto lost_request = send_request();
  disconnect(node);
  EXPECT_TRUE(has_failed(lost_request, failure_origin::unreachable));
}

TEST_F(node_request, to_start_a_server_waits_for_its_timeouts_while_the_node_answers_pings) {
  connect("n", {inactive("a")});
  const auto start = send_request();
  const auto signal = send_request(wire::signal_server{"a", "HUP"});
  pass(11s);
  EXPECT_TRUE(has_failed(signal, failure_origin::unreachable));
  pass(78s);  // the start may take 90 s: 10 s like any request, 60 s to activate, and 20 s to deactivate
  EXPECT_FALSE(answers.contains(start));
  pass(2s);
  EXPECT_TRUE(has_failed(start, failure_origin::unreachable));
}

TEST_F(node_request, fails_within_seconds_on_a_silent_node_and_is_not_sent_to_it_later) {
  const auto node = connect("n", {active("a")});
  paused.insert(node);
  const auto first = send_request();
  pass(4s);
  EXPECT_TRUE(has_failed(first, failure_origin::unreachable));
  EXPECT_NE(last_grid_state.activity.adapters.find("a"), nullptr);
  const auto second = send_request();
  pass(3s);
  EXPECT_TRUE(has_failed(second, failure_origin::unreachable));
  send_request();
  EXPECT_EQ(take<wire::request>(node).size(), 1U);
  send_from(node, wire::pong{});
  EXPECT_EQ(take<wire::request>(node).size(), 1U) << "only the third request is sent";
}

TEST_F(node_request, waits_for_the_first_report_after_the_replica_has_started) {
  deploy(application_with({{"a"}, {.adapter = "b", .node = "away"}}));
  restart();
  // The replica waits only for the nodes that an application names, here "n" and "away".
  EXPECT_TRUE(has_failed(send_request(wire::ping_node{}, "unnamed"), failure_origin::unreachable));
  const auto early_request = send_request();
  const auto to_absent_node = send_request(wire::ping_node{}, "away");
  pass(4s);
  const auto node = connect("n");
  send_from(node, wire::reply{take<wire::request>(node).at(0).id});
  EXPECT_TRUE(answers.at(early_request));
  EXPECT_FALSE(answers.contains(to_absent_node));
  pass(2s);
  EXPECT_TRUE(has_failed(to_absent_node, failure_origin::unreachable));
  EXPECT_FALSE(last_grid_state.is_awaited("away"));
}

TEST_F(node_request, does_not_wait_for_ever_for_a_node_that_calls_and_never_reports) {
  for (int call = 0; call < 7; ++call) {
    disconnect(send_hello("n"));
    pass(1s);
  }
  EXPECT_FALSE(last_grid_state.is_awaited("n"));
}

TEST_F(node_request, does_not_refuse_a_server_that_registers_just_before_its_node_connects) {
  const auto proxy = locator::testing::dummy({1});
  const auto early_requests = {send_request(wire::register_process{"a", proxy}),
                               send_request(wire::register_adapter{"a", "a", proxy})};
  const auto to_absent_node = send_request(wire::register_process{"b", proxy}, "away");
  // A null proxy removes a registration. Such a request does not wait for the node.
  EXPECT_TRUE(has_failed(send_request(wire::register_adapter{"a", "a", {}}), failure_origin::unreachable));
  pass(1500ms);
  const auto node = connect("n");
  for (const auto& request : take<wire::request>(node)) send_from(node, wire::reply{request.id});
  for (const auto caller : early_requests) EXPECT_TRUE(answers.at(caller));
  pass(1s);
  EXPECT_TRUE(has_failed(to_absent_node, failure_origin::unreachable));
}

TEST_F(node_request, fails_with_origin_replica_when_the_replica_has_too_many_requests_or_stops) {
  restart({.requests_max = 1});
  connect("n");
  const auto waiting_request = send_request();
  EXPECT_TRUE(has_failed(send_request(), failure_origin::replica));
  tracker->handle_stop(now);
  EXPECT_TRUE(has_failed(send_request(), failure_origin::replica));
  EXPECT_TRUE(has_failed(waiting_request, failure_origin::replica));
}

}  // namespace
}  // namespace muster::grid::deployment::tests
