#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

TEST(a_drain_that_was_taken_back_while_the_disk_hung, stops_no_server) {
  test_node tested;
  tested.run_server(test_plan());
  tested.ask(protocol::drain_node{.is_drained = true});
  const auto resume = tested.ask(protocol::drain_node{.is_drained = false});
  tested.finish_drain();
  tested.finish_drain();
  EXPECT_EQ(tested.outcome(resume), "done");
  EXPECT_EQ(tested.take_steps(), "");
  EXPECT_EQ(tested.reported().state, protocol::server_state::active);
}

TEST(a_drain_that_was_taken_back_while_the_disk_hung, holds_if_the_resume_cannot_be_stored) {
  test_node tested;
  tested.run_server(test_plan());
  tested.ask(protocol::drain_node{.is_drained = true});
  const auto resume = tested.ask(protocol::drain_node{.is_drained = false});
  tested.finish_drain();
  tested.finish_drain(error{errc::io_error, "the disk fails"});
  EXPECT_EQ(tested.outcome(resume), "the disk fails");
  EXPECT_EQ(tested.take_steps(), "shutdown");
}

TEST(a_drain_that_is_repeated, takes_effect_with_its_first_write) {
  test_node tested;
  tested.run_server(test_plan());
  const auto first = tested.ask(protocol::drain_node{.is_drained = true});
  tested.ask(protocol::drain_node{.is_drained = true});
  tested.finish_drain();
  EXPECT_EQ(tested.outcome(first), "done");
  EXPECT_EQ(tested.take_steps(), "shutdown");
}

}  // namespace
}  // namespace muster::grid::node
