#include "muster/grid/rollout/scripted_grid.test.hpp"

namespace muster::grid::rollout {
namespace {

using namespace std::chrono_literals;

class rollout_of_two : public ::testing::Test {
 protected:
  [[nodiscard]] std::string failure() const { return grid_.master->outcome().value().completed.error().message; }

  const scripted_grid::names both_{"a", "b"};
  scripted_grid grid_{both_, both_};
};

TEST_F(rollout_of_two, an_update_replaces_one_server_at_a_time) {
  grid_.begin({.stable_time = 1s});
  EXPECT_EQ(grid_.run(),
            "store 0, check a, withdraw a, store 1, prove a, observe a, "
            "check b, withdraw b, store 2, prove b, observe b, withdraw, commit");
  EXPECT_TRUE(grid_.master->outcome()->completed);
}

TEST_F(rollout_of_two, an_update_restarts_an_outdated_server_once_even_if_its_descriptor_is_unchanged) {
  grid_.servers["a"].is_outdated = grid_.servers["b"].is_outdated = true;
  grid_.unchanged = {"a"};
  grid_.begin();
  EXPECT_EQ(grid_.run(),
            "store 0, check a, withdraw a, store 1, restart a, prove a, "
            "check b, withdraw b, store 2, prove b, withdraw, commit");
}

TEST_F(rollout_of_two, a_new_master_does_not_forget_to_restart_an_outdated_server) {
  grid_.servers["a"].is_outdated = true;
  grid_.unchanged = {"a"};
  grid_.begin();
  grid_.run("restart a");
  grid_.replace_master();
  EXPECT_EQ(grid_.run("check b"), "ping a b, review 1, restart a, prove a");
}

TEST_F(rollout_of_two, a_restart_stores_each_step_first_and_ends_at_its_first_failure) {
  grid_.begin({.kind = catalog::rollout_kind::restart});
  EXPECT_EQ(grid_.run("restart a"), "record 0, check a, withdraw a, record 1");
  grid_.answer(fail(errc::unavailable, "no such file"));
  EXPECT_EQ(grid_.run(), "read a, record 1");
  EXPECT_EQ(failure(), "a: no such file");
}

TEST_F(rollout_of_two, a_restart_repeats_a_request_that_a_reloaded_node_has_forgotten) {
  grid_.begin({.kind = catalog::rollout_kind::restart});
  grid_.run("restart a");
  grid_.nodes["a"] = node_state::awaited;
  grid_.answer(fail(errc::outcome_unknown, "no answer"));
  EXPECT_EQ(grid_.run(), "ping a b");
  grid_.nodes.clear();
  EXPECT_EQ(grid_.run("check b"), "record 1, restart a, prove a");
}

TEST_F(rollout_of_two, a_failure_takes_the_same_steps_backwards) {
  grid_.broken = {"b2"};
  grid_.begin();
  grid_.run("prove b");
  EXPECT_EQ(grid_.run(),
            "prove b, check previous b, withdraw b, store 1, prove b, "
            "check previous a, withdraw a, store 0, prove a, store 0, drop");
  EXPECT_EQ(failure(), "the update was rolled back, because b fails");
}

TEST_F(rollout_of_two, a_failed_check_stops_no_server) {
  grid_.begin();
  grid_.run("check a");
  grid_.answer(fail(errc::not_found, "no such file"));
  EXPECT_EQ(grid_.run(), "store 0, drop");
}

TEST_F(rollout_of_two, a_late_crash_puts_the_withdrawn_server_back_first) {
  grid_.begin();
  grid_.run("withdraw b");
  ++grid_.servers["a"].crashes;
  EXPECT_EQ(grid_.run("store 0"), "withdraw b, read a, reinstate b, check previous a, withdraw a");
}

TEST_F(rollout_of_two, it_is_interrupted_if_the_previous_version_fails_too) {
  grid_.broken = {"b1", "b2"};
  grid_.begin();
  grid_.run();
  EXPECT_EQ(grid_.summary(), "interrupted a2");
}

TEST_F(rollout_of_two, a_node_that_dies_during_a_check_does_not_interrupt_the_way_back) {
  grid_.broken = {"b2"};
  grid_.begin();
  grid_.run("check previous a");
  grid_.nodes["a"] = node_state::down;
  grid_.answer(fail(errc::outcome_unknown, "no answer"));
  grid_.run();
  EXPECT_EQ(grid_.summary(), "failed b1");
}

TEST_F(rollout_of_two, an_undo_does_not_wait_for_readiness_and_ignores_its_outcome) {
  grid_.begin();
  grid_.run("prove a");
  grid_.master->handle_request(goal::undo, "ann");
  grid_.answer(fail(errc::conflict, "too late"));
  EXPECT_EQ(grid_.run(), "check previous a, withdraw a, store 0, prove a, store 0, drop");
  EXPECT_TRUE(grid_.master->outcome()->undone);
  EXPECT_TRUE(grid_.stored->steps[0].failures.empty());
}

TEST_F(rollout_of_two, it_gives_way_to_another_rollout) {
  grid_.begin();
  grid_.run("check a");
  grid_.has_other_rollout = true;
  EXPECT_EQ(grid_.run(), "check a");
  grid_.has_other_rollout = false;
  EXPECT_EQ(grid_.run("store 1"), "check a, withdraw a");
}

TEST_F(rollout_of_two, the_last_server_does_not_stop_after_the_machine_of_the_other_has_died) {
  grid_.begin();
  grid_.run("withdraw b");
  grid_.nodes["a"] = node_state::down;
  EXPECT_EQ(grid_.run(), "withdraw b, reinstate b, ping a b");
  grid_.now += 1min;
  EXPECT_EQ(grid_.run(), "");
  grid_.nodes.clear();
  grid_.run();
  EXPECT_EQ(grid_.summary(), "complete a2 b2");
}

TEST_F(rollout_of_two, the_first_server_does_not_stop_after_the_machine_of_the_other_has_died) {
  grid_.begin();
  grid_.run("withdraw a");
  grid_.nodes["b"] = node_state::down;
  EXPECT_EQ(grid_.run(), "withdraw a, reinstate a, store 0, drop");
}

TEST_F(rollout_of_two, a_crash_during_the_wait_for_a_machine_is_not_forgotten) {
  grid_.begin();
  grid_.run("withdraw b");
  grid_.nodes["a"] = node_state::down;
  grid_.run();
  ++grid_.servers["a"].crashes;
  grid_.nodes.clear();
  grid_.run();
  EXPECT_EQ(grid_.summary(), "failed a1 b1");
}

TEST_F(rollout_of_two, a_new_master_waits_five_minutes_for_a_machine_that_it_needs) {
  grid_.begin();
  grid_.run("check b");
  grid_.nodes["a"] = node_state::down;
  grid_.replace_master();
  for (grid_.run(); !grid_.master->outcome(); grid_.run()) grid_.now = grid_.master->next_deadline();
  EXPECT_EQ(grid_.now, instant{} + 15s + 5min);
  EXPECT_EQ(grid_.summary(), "interrupted b1");
}

TEST_F(rollout_of_two, a_forced_master_goes_on_only_for_an_operator) {
  grid_.is_forced = true;
  grid_.begin();
  grid_.run("check b");
  grid_.replace_master();
  grid_.master->handle_request(goal::complete, "ann");
  EXPECT_EQ(grid_.run("check b"), "ping a b, review 1, prove a");
  grid_.replace_master();
  grid_.run();
  EXPECT_EQ(grid_.summary(), "interrupted a2 b1");
}

TEST_F(rollout_of_two, a_refused_step_interrupts_it_unless_the_master_is_to_blame) {
  for (const auto code : {errc::locked, errc::not_master}) {
    grid_.begin();
    grid_.run("store 1");
    grid_.master->handle_refusal(std::exchange(grid_.pending, {})->ticket, {code, "no"}, &*grid_.stored);
    EXPECT_EQ(grid_.run(), code == errc::locked ? "record 0" : "");
    EXPECT_TRUE(grid_.master->outcome()->is_unfinished);
  }
}

TEST_F(rollout_of_two, a_node_is_left_out_only_with_permission) {
  grid_.nodes["b"] = node_state::down;
  EXPECT_FALSE(plan({}, both_, grid_));
  grid_.nodes.clear();
  grid_.begin({.allows_down_nodes = true});
  grid_.run("check b");
  grid_.answer(fail(errc::io_error, "the disk fails"));
  EXPECT_EQ(grid_.run(), "");
  grid_.nodes["b"] = node_state::disk_failing;
  EXPECT_EQ(grid_.run(), "store 1, withdraw, commit");
}

TEST(rollout_that_starts_first, does_not_hide_the_old_server_for_the_whole_delay_after_the_new_one_has_crashed) {
  scripted_grid grid{{"a"}, {"x"}};
  grid.begin({.delay = 1h});
  grid.run("withdraw a");
  ++grid.servers["x"].crashes;
  grid.now += 200ms;
  EXPECT_EQ(grid.run("check previous x"), "read x, reinstate a");
}

TEST(rollout_that_starts_first, keeps_the_old_server_if_its_successor_is_disabled) {
  scripted_grid grid{{"a"}, {"x"}};
  grid.begin();
  EXPECT_EQ(grid.run("withdraw a"), "store 0, check x, store 1, prove x");
  grid.servers["x"].is_disabled = true;
  EXPECT_EQ(grid.run(), "withdraw a, reinstate a, check previous x, withdraw x, store 0, store 0, drop");
}

}  // namespace
}  // namespace muster::grid::rollout
