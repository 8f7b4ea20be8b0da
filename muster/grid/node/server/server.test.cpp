#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/node/server/property_changes.hpp"
#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using namespace protocol;
using catalog::descriptor::activation_mode;
using testing::HasSubstr;

TEST(activation, many_callers_share_one_process_and_are_answered_when_the_adapter_registers) {
  test_node node;
  node.assign(test_plan());
  const auto first = node.ask(activate_adapter{"s", "a"});
  const auto second = node.ask(activate_adapter{"s", "a"});
  const auto start = node.ask(start_server{"s"});
  EXPECT_EQ(node.take_steps(), "install spawn");
  EXPECT_EQ(node.outcome(first), "waits");
  node.ask(register_adapter{"s", "a", proxy_at(101)});
  EXPECT_EQ(node.outcome(first), "done");
  EXPECT_EQ(node.outcome(second), "done");
  EXPECT_EQ(node.outcome(start), "waits");
  node.ask(register_process{"s", proxy_at(100)});
  EXPECT_EQ(node.outcome(start), "done");
  EXPECT_EQ(node.reported().state, server_state::active);
}

TEST(activation, a_timeout_names_the_missing_adapter_and_the_server_may_still_become_active) {
  test_node node;
  node.assign(test_plan());
  const auto start = node.ask(start_server{"s"});
  node.advance_time(10s);
  EXPECT_THAT(node.outcome(start), HasSubstr("adapter 'a' within 10s"));
  EXPECT_EQ(node.reported().state, server_state::activation_timed_out);
  node.register_server();
  EXPECT_EQ(node.reported().state, server_state::active);
}

TEST(activation, a_client_starts_neither_a_manual_nor_a_disabled_server) {
  test_node node{/*settings=*/{}, {{.id = "s", .is_enabled = false}}};
  node.assign(test_plan(activation_mode::manual));
  EXPECT_THAT(node.outcome(node.ask(activate_adapter{"s", "a"})), HasSubstr("disabled"));
  node.ask(enable_server{"s", /*is_enabled=*/true});
  EXPECT_THAT(node.outcome(node.ask(activate_adapter{"s", "a"})), HasSubstr("manual"));
  EXPECT_EQ(node.take_steps(), "install store");
}

TEST(activation, a_failed_installation_is_reported_and_tried_again_with_each_start) {
  test_node node;
  node.failing_step = "install";
  node.assign(test_plan());
  EXPECT_EQ(node.sent<applied>(node.link).at(0).failures.at(0), "server 's': cannot install");
  EXPECT_EQ(node.outcome(node.ask(start_server{"s"})), "cannot install");
  node.failing_step = "spawn";
  EXPECT_EQ(node.outcome(node.ask(start_server{"s"})), "cannot spawn");
  EXPECT_EQ(node.take_steps(), "install install install spawn");
}

TEST(activation, the_server_runs_under_the_mapped_account) {
  test_node node{{.maps_users = true}};
  node.assign(test_plan(activation_mode::always));
  node.finish_call(/*failure=*/{}, /*account=*/"daemon");
  EXPECT_EQ(node.take_steps(), "map install spawn:daemon");
}

TEST(activation, an_always_server_that_crashes_restarts_with_growing_delays) {
  test_node node;
  node.run_server(test_plan(activation_mode::always));
  for (const duration delay : {500ms, 1000ms, 2000ms, 4000ms}) {
    node.end_process(/*exit_code=*/1);
    node.advance_time(delay / 2);
    EXPECT_EQ(node.take_steps(), "");
    node.advance_time(delay / 2);
    EXPECT_EQ(node.take_steps(), "spawn");
  }
}

TEST(activation, an_always_server_that_exits_with_0_after_a_second_gets_no_growing_pause) {
  test_node node;
  node.run_server(test_plan(activation_mode::always));
  for (int round = 0; round < 5; ++round) {
    node.advance_time(1s);
    node.end_process(/*exit_code=*/0);
    node.advance_time(500ms);
    ASSERT_EQ(node.take_steps(), "spawn") << round;
    node.register_server();
  }
}

TEST(activation, leftovers_get_ever_stronger_signals_and_the_server_restarts_only_after_their_end) {
  test_node node;
  node.run_server(test_plan(activation_mode::always));
  node.end_process(/*exit_code=*/1, /*has_leftovers=*/true);
  node.advance_time(5s);
  EXPECT_EQ(node.take_steps(), "SIGTERM:helpers SIGTERM:all SIGKILL");
  EXPECT_EQ(node.reported().state, server_state::deactivating);
  node.end_process(/*exit_code=*/1);
  node.advance_time(500ms);
  EXPECT_EQ(node.take_steps(), "spawn");
}

TEST(activation, a_failed_server_is_disabled_and_the_error_says_for_how_long) {
  test_node node{{.disable_on_failure = 30s}};
  node.run_server(test_plan());
  node.end_process(/*exit_code=*/3);
  node.advance_time(10s);
  EXPECT_THAT(node.outcome(node.ask(activate_adapter{"s", "a"})), HasSubstr("enabled again in 20s"));
  EXPECT_FALSE(node.reported().is_enabled);
  node.advance_time(20s);
  EXPECT_TRUE(node.reported().is_enabled);
}

TEST(registration, an_active_adapter_refuses_other_endpoints_but_accepts_the_same_ones_again) {
  test_node node;
  node.run_server(test_plan());
  EXPECT_THAT(node.outcome(node.ask(register_adapter{"s", "a", proxy_at(9)})), HasSubstr("already registered"));
  EXPECT_EQ(node.outcome(node.ask(register_adapter{"s", "a", proxy_at(101)})), "done");
}

TEST(registration, that_arrives_after_the_process_has_ended_is_refused) {
  test_node node;
  node.assign(test_plan());
  const auto start = node.ask(start_server{"s"});
  node.end_process(/*exit_code=*/3);
  EXPECT_THAT(node.outcome(start), HasSubstr("exit code 3"));
  node.register_server();
  EXPECT_TRUE(node.reported().adapters.empty());
}

TEST(registration, that_arrives_after_a_manual_server_was_stopped_is_refused_for_a_while) {
  test_node node;
  node.assign(test_plan(activation_mode::manual));
  node.ask(start_server{"s"});
  node.ask(stop_server{"s"});
  node.end_process();
  EXPECT_THAT(node.outcome(node.ask(register_adapter{"s", "a", proxy_at(101)})), HasSubstr("by hand, wait 10s"));
  EXPECT_TRUE(node.reported().adapters.empty());
  node.advance_time(10s);
  node.register_server();
  EXPECT_EQ(node.reported().adapters.size(), 1U);
}

TEST(registration, of_a_process_started_by_hand_is_accepted_at_once_if_the_server_was_active_before_its_stop) {
  test_node node;
  node.run_server(test_plan(activation_mode::manual));
  node.ask(stop_server{"s"});
  node.end_process();
  node.register_server();
  EXPECT_EQ(node.reported().adapters.size(), 1U);
}

TEST(deactivation, a_stop_after_the_server_has_deactivated_an_adapter_does_not_begin_with_sigkill) {
  test_node node;
  node.run_server(test_plan());
  node.ask(register_adapter{"s", "a", {}});  // a null proxy deactivates the adapter
  node.ask(stop_server{"s"});
  node.ask(shut_down_node{});
  node.advance_time(20s);
  EXPECT_EQ(node.take_steps(), "shutdown SIGKILL");
}

TEST(deactivation, after_a_successful_shutdown_call_the_server_gets_the_whole_timeout_before_sigkill) {
  test_node node;
  node.run_server(test_plan());
  const auto stop = node.ask(stop_server{"s"});
  EXPECT_TRUE(node.reported().adapters.empty());
  node.finish_call();
  node.advance_time(19s);
  EXPECT_EQ(node.take_steps(), "shutdown");
  node.advance_time(1s);
  EXPECT_EQ(node.take_steps(), "SIGKILL");
  EXPECT_EQ(node.outcome(stop), "waits");
  node.end_process();
  EXPECT_EQ(node.outcome(stop), "done");
}

TEST(deactivation, a_failed_shutdown_call_leads_to_sigterm_unless_the_server_has_restarted_meanwhile) {
  test_node node;
  node.run_server(test_plan());
  node.ask(stop_server{"s"});
  node.finish_call(error{});
  EXPECT_EQ(node.take_steps(), "shutdown SIGTERM");
  node.end_process();
  node.run_server(test_plan());
  node.ask(stop_server{"s"});
  node.end_process();
  node.ask(start_server{"s"});
  node.finish_call(error{});
  EXPECT_EQ(node.take_steps(), "shutdown spawn");
}

TEST(deactivation, a_stop_during_the_start_does_not_wait_for_the_whole_timeout) {
  test_node node;
  node.assign(test_plan());
  node.ask(start_server{"s"});
  node.ask(stop_server{"s"});
  node.register_server();
  EXPECT_EQ(node.take_steps(), "install spawn shutdown");
  node.end_process();
  node.ask(start_server{"s"});
  node.ask(stop_server{"s"});
  node.advance_time(10s);
  EXPECT_EQ(node.take_steps(), "spawn SIGTERM");
}

TEST(deactivation, a_client_of_a_server_that_is_shutting_itself_down_gets_the_next_process) {
  test_node node;
  node.run_server(test_plan());
  node.ask(register_adapter{"s", "a", {}});  // a null proxy deactivates the adapter
  const auto client = node.ask(activate_adapter{"s", "a"});
  EXPECT_EQ(node.take_steps(), "");
  node.end_process();
  node.register_server();
  EXPECT_EQ(node.outcome(client), "done");
}

TEST(deactivation, a_server_that_shuts_itself_down_before_its_process_object_has_registered_gets_no_sigterm) {
  test_node node;
  node.assign(test_plan());
  node.ask(activate_adapter{"s", "a"});
  node.ask(register_adapter{"s", "a", proxy_at(101)});
  node.ask(register_adapter{"s", "a", {}});
  EXPECT_EQ(node.outcome(node.ask(register_process{"s", proxy_at(100)})), "done");
  node.advance_time(15s);
  EXPECT_EQ(node.take_steps(), "install spawn");
  node.ask(stop_server{"s"});
  EXPECT_EQ(node.take_steps(), "shutdown") << "the server may have closed only that adapter";
}

TEST(deactivation, a_process_left_over_from_before_the_node_restarted_is_ended_before_the_server_starts) {
  test_node node{/*settings=*/{}, {{.id = "s", .pid = 7}}};
  node.assign(test_plan(activation_mode::always));
  EXPECT_EQ(node.take_steps(), "SIGTERM");
  node.end_process();
  EXPECT_EQ(node.take_steps(), "install spawn");
}

TEST(deactivation, a_stopping_node_ends_its_servers_and_reports_before_it_closes_its_links) {
  test_node node;
  node.run_server(test_plan(activation_mode::always));
  node.ask(shut_down_node{});
  EXPECT_TRUE(node.closed_links.empty());
  node.end_process();
  EXPECT_EQ(node.reported().state, server_state::inactive);
  EXPECT_EQ(node.closed_links, std::vector{node.link});
  EXPECT_TRUE(node.core.has_stopped());
}

TEST(update, changed_properties_restart_the_server_unless_the_update_is_live) {
  test_node node;
  auto plan = test_plan(activation_mode::always);
  node.run_server(plan);
  plan.communicators[0].properties = {{"Port", "2"}};
  node.assign(plan);
  node.end_process();
  EXPECT_EQ(node.take_steps(), "shutdown install spawn");
}

TEST(update, changed_properties_reach_the_running_server_before_the_assignment_is_answered) {
  test_node node;
  auto plan = test_plan();
  node.run_server(plan);
  plan.communicators[0].properties = {{"Size", "2"}};
  node.assign_live(plan);
  EXPECT_EQ(node.take_steps(), "install properties");
  EXPECT_EQ(std::get<set_properties>(node.calls.back().content).changes,
            (std::map<std::string, std::string>{{"Color", ""}, {"Size", "2"}}));
  EXPECT_EQ(node.sent<applied>(node.link).size(), 1U);
  node.finish_call();
  EXPECT_EQ(node.sent<applied>(node.link).size(), 2U);
}

TEST(update, a_server_that_got_its_properties_while_running_is_outdated_until_it_restarts) {
  test_node node;
  auto plan = test_plan(activation_mode::always);
  node.run_server(plan);
  EXPECT_FALSE(says_server_is_outdated(node.reported().warning));
  plan.communicators[0].properties = {{"Size", "2"}};
  node.assign_live(plan);
  node.finish_call();
  EXPECT_TRUE(says_server_is_outdated(node.reported().warning));
  node.ask(stop_server{"s"});
  node.end_process();
  node.advance_time(1s);
  EXPECT_EQ(node.reported().state, server_state::activating);
  EXPECT_FALSE(says_server_is_outdated(node.reported().warning));
}

TEST(update, a_server_is_not_outdated_once_it_has_its_first_properties_back) {
  test_node node;
  auto plan = test_plan();
  node.run_server(plan);
  plan.communicators[0].properties = {{"Size", "2"}};
  for (const auto& next : {plan, test_plan()}) {
    node.assign_live(next);
    EXPECT_TRUE(says_server_is_outdated(node.reported().warning));
    node.finish_call();
  }
  EXPECT_FALSE(says_server_is_outdated(node.reported().warning));
}

TEST(update, each_service_gets_its_properties_at_the_facet_of_its_communicator) {
  catalog::descriptor::server_plan before{
      .communicators = {{"", {{"IceBox.UseSharedCommunicator.b", "1"}}}, {"a"}, {"b"}}};
  auto after = before;
  after.communicators[1].properties = {{"A", "1"}};
  after.communicators[2].properties = {{"B", "2"}};
  EXPECT_EQ(property_changes(before, after),
            (properties_by_facet{{"IceBox.Service.a.Properties", {{"A", "1"}}},
                                 {"IceBox.SharedCommunicator.Properties", {{"B", "2"}}}}));
}

TEST(update, only_a_changed_server_restarts) {
  test_node node;
  auto plan = test_plan(activation_mode::manual);
  node.run_server(plan);
  node.assign(plan);
  EXPECT_EQ(node.take_steps(), "");
  plan.options = {"--new"};
  node.assign(plan);
  node.end_process();
  EXPECT_EQ(node.take_steps(), "shutdown install spawn");
}

TEST(data, is_erased_only_after_the_removed_server_has_ended) {
  test_node node;
  node.run_server(test_plan());
  node.receive(assignment{.removed = {{"s"}}});
  EXPECT_EQ(node.take_steps(), "shutdown");
  EXPECT_EQ(node.reported().state, server_state::destroying);
  node.end_process();
  EXPECT_EQ(node.take_steps(), "erase:");
  EXPECT_EQ(node.reported().state, server_state::destroyed);
}

TEST(data, of_a_service_is_erased_without_a_restart_unless_the_running_server_hosts_that_service) {
  test_node node;
  auto plan = test_plan();
  plan.communicators.push_back({"present"});
  node.run_server(plan);
  node.receive(assignment{.removed = {{"s", "former"}}});
  EXPECT_EQ(node.take_steps(), "erase:former install");
  node.receive(assignment{.removed = {{"s", "present"}}});
  EXPECT_EQ(node.take_steps(), "shutdown");
}

TEST(data, is_reported_as_kept_only_if_the_announced_removal_is_cancelled) {
  // A node erases the data of a `removed` server. It keeps the data of a `dropped` server, and warns about that.
  // A `removal_notice` postpones the warning until the next assignment shows whether the removal has succeeded.
  // In the first case it has. The other two drop the server again, which cancels the removal.
  const std::vector<std::pair<assignment, int>> cases{
      {{.removed = {{"s"}}}, 0}, {{.dropped = {"s"}}, 1}, {{.is_complete = true}, 1}};
  for (const auto& [next_assignment, expected_warnings] : cases) {
    test_node node;
    node.assign(test_plan());
    node.receive(protocol::removal_notice{{"s"}});
    node.receive(assignment{.dropped = {"s"}});
    EXPECT_EQ(std::ranges::count(node.events, "server_data_kept"), 0);
    node.receive(next_assignment);
    EXPECT_EQ(std::ranges::count(node.events, "server_data_kept"), expected_warnings);
  }
}

TEST(registration, that_arrives_after_a_crash_is_dropped_when_the_disabled_server_is_enabled_again) {
  test_node node{{.disable_on_failure = 30s}};
  node.run_server(test_plan());
  node.end_process(/*exit_code=*/3);
  node.ask(register_adapter{"s", "a", proxy_at(101)});
  node.advance_time(30s);
  EXPECT_TRUE(node.reported().adapters.empty());
}

TEST(data, erasure_enables_a_disabled_server_only_if_it_succeeds) {
  // The "disabled" mark is stored on disk, and is erased with the server's data.
  for (const bool is_erased : {true, false}) {
    test_node node{/*settings=*/{}, {{.id = "s", .is_enabled = false}}};
    node.assign(test_plan());
    node.failing_step = is_erased ? "" : "erase:";
    // A successful erasure must also override an earlier request to disable the server that is still pending. Unlike
    // `ask`, `handle_message` does not run the resulting action, so the request is pending when the removal arrives.
    if (is_erased) node.core.handle_message(node.link, protocol::request{1, enable_server{"s", false}}, node.now);
    node.receive(assignment{.removed = {{"s"}}});
    node.assign(test_plan());
    EXPECT_EQ(node.reported().is_enabled, is_erased);
  }
}

TEST(data, is_kept_when_a_slave_asks_for_its_removal) {
  test_node node;
  node.connect(/*port=*/1, {.is_master = false});
  node.run_server(test_plan());
  node.receive(assignment{.is_complete = true, .removed = {{"s"}}});
  node.end_process();
  EXPECT_EQ(node.take_steps(), "shutdown");
}

}  // namespace
}  // namespace muster::grid::node
