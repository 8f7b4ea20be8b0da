#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using namespace protocol;
using catalog::descriptor::activation_mode;
using testing::HasSubstr;

TEST(hanging_files, a_start_that_hangs_fails_at_the_activation_timeout_and_gets_no_second_process) {
  test_node node;
  node.hanging_step = "spawn";
  node.assign(test_plan());
  const auto deadline = node.now + 10s;
  const auto first = node.ask(activate_adapter{"s", "a"});
  node.advance_time(9999ms);
  EXPECT_EQ(node.outcome(first), "waits");
  node.advance_time(1ms);
  EXPECT_THAT(node.outcome(first), HasSubstr("timed out before the program could be executed"));
  EXPECT_EQ(node.reported().condition.fault, server_fault::fails_to_start);
  EXPECT_EQ(node.outcome(node.ask(start_server{"s"})), server::stuck_text);
  ASSERT_EQ(node.hung_actions.size(), 1U);
  EXPECT_EQ(std::get<spawn_process>(node.hung_actions[0].content).deadline, deadline);

  node.failing_step = "spawn";
  node.recover();
  EXPECT_EQ(node.reported().state, server_state::inactive);
  node.failing_step.clear();
  const auto second = node.ask(start_server{"s"});
  node.register_server();
  EXPECT_EQ(node.outcome(second), "done");
}

TEST(hanging_files, a_corrected_server_does_not_keep_the_late_start_failure_of_its_former_plan) {
  for (const bool is_awaited : {false, true}) {
    test_node node;
    node.hanging_step = "spawn";
    node.assign(test_plan(catalog::descriptor::activation_mode::always));
    const auto start = is_awaited ? node.ask(start_server{"s"}) : 0;
    auto corrected = test_plan();
    corrected.executable = "corrected";
    node.assign(corrected);

    node.hanging_step.clear();
    const auto ticket = std::exchange(node.hung_actions, {}).at(0).ticket;
    node.core.handle_action_done({"s", ticket, error{errc::not_found, "no such file"}}, node.now);
    node.turn();
    EXPECT_EQ(node.reported().condition.fault, server_fault::none);
    if (!is_awaited) continue;
    node.register_server();
    EXPECT_EQ(node.outcome(start), "done");
  }
}

TEST(hanging_files, a_slow_installation_and_a_slow_spawn_do_not_extend_the_activation_timeout) {
  test_node node;
  node.hanging_step = "install";
  node.assign(test_plan());
  const auto start = node.ask(start_server{"s"});
  node.advance_time(4s);
  node.core.handle_action_done({"s", std::exchange(node.hung_actions, {}).at(0).ticket}, node.now);
  node.hanging_step = "spawn";
  node.turn();
  node.advance_time(4s);
  node.recover();
  EXPECT_EQ(node.outcome(start), "waits");
  node.advance_time(2s);
  EXPECT_THAT(node.outcome(start), HasSubstr("did not register adapter 'a'"));
}

TEST(hanging_files, a_start_behind_a_hanging_installation_fails_in_time_and_does_not_happen_later) {
  test_node node;
  node.hanging_step = "install";
  auto plan = test_plan();
  plan.activation_timeout_s = 3;
  node.assign(plan);
  const auto start = node.ask(start_server{"s"});
  const auto readiness = node.ask(await_server_ready{"s"});
  node.advance_time(3s);
  EXPECT_EQ(node.outcome(start), server::stuck_text);
  EXPECT_EQ(node.outcome(readiness), server::stuck_text);
  node.recover();
  EXPECT_EQ(node.take_steps(), "install");
}

TEST(hanging_files, a_hanging_installation_does_not_leave_the_update_unanswered) {
  test_node node;
  node.hanging_step = "install";
  node.assign(test_plan());
  node.advance_time(10s);
  EXPECT_THAT(node.sent<applied>(node.link).at(0).failures.at(0), HasSubstr(server::stuck_text));
  EXPECT_EQ(node.reported().condition.install_failure, server::stuck_text);
  node.recover();
  EXPECT_EQ(node.reported().condition.install_failure, "");
}

TEST(hanging_files, a_stop_is_answered_in_time_and_still_applies_to_a_process_that_is_reported_late) {
  test_node node;
  node.hanging_step = "spawn";
  node.assign(test_plan());
  node.ask(start_server{"s"});
  const auto stop = node.ask(stop_server{"s"});
  const auto disable = node.ask(enable_server{"s", /*is_enabled=*/false});
  node.advance_time(11s);
  EXPECT_EQ(node.outcome(stop), server::stuck_text);
  EXPECT_EQ(node.outcome(disable), server::stuck_text);
  node.recover();
  EXPECT_EQ(node.take_steps(), "install spawn store SIGTERM");
  node.end_process();
  EXPECT_FALSE(node.reported().is_enabled);
  EXPECT_EQ(node.sent<reply>(node.link).size(), 3U);
}

TEST(hanging_files, a_hanging_start_does_not_block_the_shutdown_beyond_its_deadline) {
  test_node node;
  node.hanging_step = "spawn";
  node.assign(test_plan(activation_mode::always));
  node.ask(shut_down_node{});
  node.advance_time(10s);
  EXPECT_FALSE(node.core.has_stopped());
  node.advance_time(1s);
  EXPECT_TRUE(node.core.has_stopped());
}

TEST(hanging_files, a_process_that_survives_sigkill_does_not_block_the_shutdown) {
  test_node node;
  node.run_server(test_plan());
  node.ask(shut_down_node{});
  node.advance_time(29s);
  EXPECT_EQ(node.take_steps(), "shutdown SIGKILL");
  EXPECT_FALSE(node.core.has_stopped());
  node.advance_time(1s);
  EXPECT_TRUE(node.core.has_stopped());
}

TEST(hanging_files, the_files_of_one_server_do_not_mark_the_disk_of_the_whole_node_as_failing) {
  test_node node;
  node.hanging_step = "spawn";
  node.assign(test_plan(activation_mode::always));
  node.advance_time(2 * disk_timeout);
  EXPECT_FALSE(node.sent<report>(node.link).back().node.daemon.has_failing_disk());
}

TEST(hanging_files, a_verdict_waits_only_2_s_for_the_output_even_if_the_server_keeps_crashing) {
  test_node node;
  auto plan = test_plan(activation_mode::always);
  plan.communicators[0].properties.push_back({"Ice.StdErr", "/mount/s.err"});
  node.assign(plan);
  const auto readiness = node.ask(await_server_ready{"s"});
  node.end_process(/*exit_code=*/1);
  node.advance_time(1s);
  node.end_process(/*exit_code=*/1);
  EXPECT_EQ(node.take_steps(), "install spawn read spawn read");
  node.advance_time(999ms);
  EXPECT_EQ(node.outcome(readiness), "waits");
  node.advance_time(1ms);
  EXPECT_EQ(node.outcome(readiness), "the process terminated with exit code 1");
}

TEST(hanging_files, the_deadline_of_a_read_does_not_outlive_its_removed_server) {
  test_node node;
  auto plan = test_plan();
  plan.communicators[0].properties.push_back({"Ice.StdErr", "/mount/s.err"});
  node.run_server(plan);
  node.end_process(/*exit_code=*/1);
  node.receive(assignment{.is_complete = true});
  node.advance_time(2s);
  EXPECT_TRUE(node.core.statuses().empty());
}

}  // namespace
}  // namespace muster::grid::node
