#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using catalog::descriptor::activation_mode;
using protocol::server_fault;

/// A node whose server "s" is a program without Ice, which is active as soon as it has started.
struct frequent_exits : testing::Test {
  static catalog::descriptor::server_plan worker(activation_mode mode, std::string executable = "worker") {
    return {.id = "s",
            .executable = std::move(executable),
            .activation = mode,
            .registers_process = false,
            .communicators = {{"", {{"Muster.Ice", "0"}}}}};
  }
  /// Lets the process run for `uptime` and exit, and then waits until an `always` server has started again.
  void run_and_exit(duration uptime, int exit_code = 0) {
    node.advance_time(uptime);
    node.end_process(exit_code);
    node.advance_time(1s);
  }
  [[nodiscard]] server_fault fault() const { return node.reported().condition.fault; }

  test_node node;
};

TEST_F(frequent_exits, a_program_that_keeps_exiting_with_0_has_a_fault_until_it_stays_up) {
  node.assign(worker(activation_mode::always));
  for (int exits = 1; exits <= 20; ++exits) {
    run_and_exit(2s);
    ASSERT_EQ(fault(), exits < 5 ? server_fault::none : server_fault::keeps_crashing) << exits;
  }
  EXPECT_THAT(node.reported().condition.last_failure.cause,
              testing::HasSubstr("many times a minute, most recently with exit code 0"));
  node.advance_time(10s);
  EXPECT_EQ(fault(), server_fault::none);
}

TEST_F(frequent_exits, clean_exits_between_crashes_do_not_hide_them) {
  node.assign(worker(activation_mode::always));
  for (int exits = 1; exits <= 10; ++exits) {
    run_and_exit(3s, /*exit_code=*/exits % 2);
    ASSERT_EQ(fault(), exits < 5 ? server_fault::none : server_fault::keeps_crashing) << exits;
  }
}

TEST_F(frequent_exits, a_program_that_leaves_a_helper_behind_at_each_exit_has_a_fault_too) {
  node.assign(worker(activation_mode::always));
  for (int exits = 1; exits <= 5; ++exits) {
    node.advance_time(6s);
    node.core.handle_process_replaced({"s", 4712}, node.now);
    node.turn();
    node.end_process();
  }
  EXPECT_EQ(fault(), server_fault::keeps_crashing);
}

TEST_F(frequent_exits, a_program_that_exits_with_0_three_times_a_minute_has_no_fault) {
  node.assign(worker(activation_mode::always));
  for (int exits = 1; exits <= 10; ++exits) {
    run_and_exit(19s);
    ASSERT_EQ(fault(), server_fault::none) << exits;
  }
}

TEST_F(frequent_exits, an_operators_restarts_and_updates_are_no_fault) {
  node.assign(worker(activation_mode::always));
  for (int round = 1; round <= 10; ++round) {
    node.ask(protocol::stop_server{"s"});
    run_and_exit(1s);
    ASSERT_EQ(fault(), server_fault::none) << round;
  }
  for (int round = 1; round <= 10; ++round) {
    node.assign(worker(activation_mode::always, fmt::format("worker-{}", round)));
    run_and_exit(1s);
    ASSERT_EQ(fault(), server_fault::none) << round;
  }
}

TEST_F(frequent_exits, an_on_demand_server_that_often_goes_idle_has_no_fault) {
  node.assign(worker(activation_mode::on_demand));
  for (int round = 1; round <= 10; ++round) {
    node.ask(protocol::start_server{"s"});
    run_and_exit(2s);
    ASSERT_EQ(fault(), server_fault::none) << round;
  }
}

TEST_F(frequent_exits, an_update_ends_the_fault_and_the_earlier_exits_no_longer_count) {
  node.assign(worker(activation_mode::always));
  for (int exits = 1; exits <= 5; ++exits) run_and_exit(2s);
  node.assign(worker(activation_mode::always, "fixed-worker"));
  run_and_exit(1s);
  run_and_exit(2s);
  EXPECT_EQ(fault(), server_fault::none);
}

}  // namespace
}  // namespace muster::grid::node
