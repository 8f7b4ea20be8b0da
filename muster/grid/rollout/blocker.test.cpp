#include <gmock/gmock.h>

#include "muster/grid/rollout/scripted_grid.test.hpp"

namespace muster::grid::rollout {
namespace {

using ::testing::HasSubstr;

struct the_last_instance : ::testing::Test {
  /// Leaves the rollout waiting with its step for `b`.
  void drain_the_updated_server() {
    grid.begin();
    grid.run("withdraw b");
    grid.nodes["a"] = node_state::drained;
    EXPECT_EQ(grid.run(), "withdraw b, reinstate b");
  }

  scripted_grid grid{{"a", "b"}, {"a", "b"}};
};

TEST_F(the_last_instance, was_stopped_before_the_server_on_a_resumed_node_had_been_tested) {
  grid.begin({.stable_time = std::chrono::seconds{5}});
  grid.run("prove a");
  grid.nodes["a"] = node_state::drained;
  EXPECT_EQ(grid.run(), "prove a, observe a");
  grid.nodes.clear();
  EXPECT_EQ(grid.master->pending_disruption().servers, std::set<std::string>{"a"});
  EXPECT_EQ(grid.run("withdraw b"), "prove a, observe a, check b");
  grid.run();
  EXPECT_EQ(grid.summary(), "complete a2 b2");
}

TEST_F(the_last_instance, was_stopped_although_a_short_drain_had_interrupted_the_stable_time) {
  grid.begin({.stable_time = std::chrono::seconds{5}});
  grid.run("observe a");
  grid.nodes["a"] = node_state::drained;
  EXPECT_EQ(grid.peek(), "observe a");
  grid.nodes.clear();
  EXPECT_EQ(grid.run("check b"), "observe a, prove a, observe a");
}

TEST(a_server_on_a_resumed_node, is_tested_even_if_the_new_master_never_saw_the_drain) {
  scripted_grid grid{{"a", "b", "c"}, {"a", "b", "c"}};
  grid.begin();
  grid.run("check c");
  grid.stored.value().steps.at(0).stopped_pid = 0;  // as if `a` had been drained before its step
  grid.replace_master();
  EXPECT_THAT(grid.run("check c"), HasSubstr("prove a"));
}

TEST(a_server_on_a_resumed_node, stayed_untested_if_the_master_changed_after_the_resume) {
  for (const std::string first : {"a", "x"}) {  // the update changes `a`, or adds `x`
    scripted_grid grid{{"a", "b", "c"}, {first, "b", "c"}};
    grid.begin();
    grid.run("prove " + first);
    grid.nodes[first] = node_state::drained;
    grid.run("prove b");
    grid.nodes.clear();
    grid.replace_master();
    EXPECT_THAT(grid.run("withdraw c"), HasSubstr("prove " + first));
    grid.run("prove c");
    grid.replace_master();
    EXPECT_THAT(grid.run(), ::testing::Not(HasSubstr("prove " + first)));
    EXPECT_THAT(grid.summary(), HasSubstr("complete"));
  }
}

TEST(a_server_on_a_resumed_node, is_tested_by_a_new_master_before_the_last_instance_stops) {
  scripted_grid grid{{"a", "b", "c"}, {"a", "b", "c"}};
  grid.begin({.stable_time = std::chrono::seconds{5}});
  for (const std::string id : {"a", "b"}) {
    grid.run("prove " + id);
    grid.nodes[id] = node_state::drained;
  }
  grid.run();
  grid.replace_master();
  grid.run();
  grid.nodes.clear();
  grid.run("observe a");
  ASSERT_EQ(grid.peek(), "observe a");
  grid.answer(fail(errc::conflict, "a crashes"));
  grid.run();
  EXPECT_EQ(grid.summary(), "failed a1 b1 c1");
  EXPECT_EQ(grid.servers["c"].starts, 0);
}

TEST_F(the_last_instance, is_updated_beside_a_drained_node_only_with_consent) {
  grid.nodes["b"] = node_state::drained;
  EXPECT_THAT(grid.predict(), HasSubstr("--allow-down"));
  EXPECT_EQ(grid.predict({.allows_down_nodes = true}), "");
}

TEST_F(the_last_instance, is_updated_after_the_rollout_has_repaired_the_other) {
  grid.begin();
  grid.run("withdraw a");
  grid.servers["b"].starts = 1;
  grid.broken = {"b1"};
  EXPECT_EQ(grid.predict(), "");
  EXPECT_EQ(grid.run("check a"), "withdraw a, reinstate a, check b, withdraw b, store 1, prove b");
  grid.run();
  EXPECT_EQ(grid.summary(), "complete a2 b2");
}

TEST_F(the_last_instance, is_not_withdrawn_while_another_operation_stops_the_other) {
  grid.begin();
  grid.run("check b");
  grid.other_stops = {{"a", disruption::kind::removal}};
  EXPECT_EQ(grid.run(), "check b");
  grid.other_stops.clear();
  grid.run("store 2");
  EXPECT_EQ(grid.master->pending_disruption().servers, std::set<std::string>{"b"});
}

TEST_F(the_last_instance, makes_the_rollout_wait_until_an_operator_accepts_the_outage) {
  drain_the_updated_server();
  EXPECT_THAT(grid.master->wait_reason(), HasSubstr("`muster app resume app --allow-down`"));
  grid.master->handle_request(goal::complete_without_down_nodes, "ann");
  grid.run();
  EXPECT_EQ(grid.summary(), "complete a2 b2");
}

TEST_F(the_last_instance, interrupts_the_rollout_after_five_minutes_also_at_a_new_master) {
  drain_the_updated_server();
  grid.replace_master();
  for (grid.run(); !grid.master->outcome(); grid.run()) grid.now = grid.master->next_deadline();
  EXPECT_EQ(grid.now, instant{} + std::chrono::minutes{5});
  EXPECT_EQ(grid.summary(), "interrupted a2 b1");
}

TEST_F(the_last_instance, keeps_running_when_the_waiting_rollout_is_undone) {
  drain_the_updated_server();
  grid.master->handle_request(goal::undo, "ann");
  grid.run();
  EXPECT_EQ(grid.summary(), "failed a1 b1");
  EXPECT_EQ(grid.servers["b"].starts, 0);
}

TEST_F(the_last_instance, is_restarted_by_an_undo_only_with_consent) {
  grid.begin();
  grid.run("check b");
  grid.nodes["b"] = node_state::drained;
  grid.master->handle_request(goal::undo, "ann");
  EXPECT_EQ(grid.run(), "check b, store 1");
  grid.replace_master();
  grid.run();
  EXPECT_EQ(grid.summary(), "running a2 b1");
  grid.master->handle_request(goal::undo_without_down_nodes, "ann");
  grid.run();
  EXPECT_EQ(grid.summary(), "failed a1 b1");
}

TEST_F(the_last_instance, is_not_restarted_when_a_new_master_repeats_the_open_step) {
  grid.begin({.kind = catalog::rollout_kind::restart});
  grid.run("restart b");
  grid.nodes["a"] = node_state::drained;
  grid.replace_master();
  EXPECT_EQ(grid.run(), "ping a b, record 2, reinstate b");
}

TEST(the_only_instance, is_replaced_although_the_update_adds_another_on_a_drained_node) {
  scripted_grid grid{{"a"}, {"a", "x"}};
  grid.nodes["x"] = node_state::drained;
  grid.begin();
  grid.run();
  EXPECT_EQ(grid.summary(), "complete a2 x2");
}

TEST(the_only_instance, does_not_move_to_a_node_that_cannot_run_it_even_with_consent) {
  for (const auto state : {node_state::down, node_state::drained, node_state::disk_failing}) {
    scripted_grid grid{{"a"}, {"x"}};
    grid.nodes["x"] = state;
    EXPECT_THAT(grid.predict({.allows_down_nodes = true}), HasSubstr("node 'x' cannot take over"));
  }
}

}  // namespace
}  // namespace muster::grid::rollout
