#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;

TEST(a_withdrawal, is_answered_after_its_delay_and_ends_by_itself) {
  test_node tested;
  tested.run_server(test_plan());
  const auto request = tested.ask(protocol::withdraw_server{"s", 5s});
  EXPECT_TRUE(tested.reported().condition.is_withdrawn);
  EXPECT_EQ(tested.outcome(request), "waits");
  tested.advance_time(5s);
  EXPECT_EQ(tested.outcome(request), "done");
  EXPECT_TRUE(tested.reported().condition.is_withdrawn);
  tested.advance_time(1min);
  EXPECT_FALSE(tested.reported().condition.is_withdrawn);
}

TEST(a_withdrawal, does_not_hide_a_healthy_server_for_its_whole_stop_timeout) {
  test_node tested;
  tested.run_server(test_plan());
  (void)tested.ask(protocol::withdraw_server{"s", 5s});
  tested.advance_time(15s);
  EXPECT_FALSE(tested.reported().condition.is_withdrawn);
}

TEST(a_withdrawal, lasts_until_ten_seconds_after_a_slow_stop) {
  test_node tested;
  auto plan = test_plan();
  plan.deactivation_timeout_s = 60;
  tested.run_server(plan);
  (void)tested.ask(protocol::withdraw_server{"s", 0s});
  (void)tested.ask(protocol::stop_server{"s"});
  for (int round = 0; round < 5; ++round) tested.advance_time(5s);
  tested.end_process(0);
  tested.advance_time(9s);
  EXPECT_TRUE(tested.reported().condition.is_withdrawn);
  tested.advance_time(1s);
  EXPECT_FALSE(tested.reported().condition.is_withdrawn);
}

TEST(a_readiness_gate, starts_the_server_and_keeps_it_withdrawn_until_it_has_been_active_for_a_second) {
  test_node tested;
  tested.assign(test_plan());
  const auto request = tested.ask(protocol::await_server_ready{"s"});
  tested.register_server();
  tested.advance_time(999ms);
  EXPECT_TRUE(tested.reported().condition.is_withdrawn);
  tested.advance_time(1ms);
  EXPECT_EQ(tested.outcome(request), "done");
  EXPECT_FALSE(tested.reported().condition.is_withdrawn);
}

TEST(a_readiness_gate, fails_if_the_server_ends_just_after_it_has_registered) {
  for (const int exit_code : {0, 3}) {
    test_node tested;
    tested.assign(test_plan());
    const auto request = tested.ask(protocol::await_server_ready{"s"});
    tested.register_server();
    tested.end_process(exit_code);
    EXPECT_EQ(tested.outcome(request), exit_code == 0
                                           ? "the process exited before it was ready; see `muster servers logs`"
                                           : "the process terminated with exit code 3");
  }
}

TEST(a_check_that_cannot_be_run, keeps_its_result_for_a_minute_and_restarts_no_server) {
  test_node tested;
  auto plan = test_plan();
  plan.communicators.front().properties = {{"Muster.Check", "tcp:80"}, {"Muster.Check.Restart", "1"}};
  tested.run_server(plan);
  tested.advance_time(0s);
  tested.finish_call();
  for (int number = 1; number <= 20; ++number) {
    tested.advance_time(5s);
    tested.finish_call(error{errc::limit_exceeded, "no files"});
    EXPECT_EQ(tested.reported().condition.check_failure, number <= 12 ? "" : "its node cannot run the check: no files");
  }
  EXPECT_EQ(tested.reported().state, protocol::server_state::active);
  tested.advance_time(5s);
  tested.finish_call();
  EXPECT_EQ(tested.reported().condition.check_failure, "");
}

}  // namespace
}  // namespace muster::grid::node
