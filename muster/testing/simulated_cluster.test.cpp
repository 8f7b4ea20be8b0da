#include "muster/testing/workers.test.hpp"

namespace muster::testing {
namespace {

class simulated_nodes : public workers {};

TEST_F(simulated_nodes, a_killed_node_does_nothing_more_and_restarts_as_the_youngest) {
  start();
  begin_job(1s);
  nodes_->kill("a");
  EXPECT_EQ(ask("a"), "-");
  nodes_->pause("a", 1s);
  nodes_->advance(5s);
  nodes_->restart("a");
  nodes_->advance(5s);
  EXPECT_EQ(ask("a"), "b");
  EXPECT_EQ(notes, (texts{"b starts", "b answers"}));
}

TEST_F(simulated_nodes, a_partition_lasts_until_it_is_healed) {
  start();
  nodes_->partition({"a", "b"});
  nodes_->advance(20s);
  EXPECT_EQ(ask("b"), "a");
  EXPECT_EQ(ask("c"), "-");
  nodes_->heal();
  nodes_->advance(1min);
  EXPECT_EQ(ask("c"), "a");
}

TEST_F(simulated_nodes, a_paused_node_goes_on_afterwards) {
  start();
  nodes_->pause("a", 1500ms);
  EXPECT_EQ(ask("b"), "-");
  EXPECT_EQ(ask("b"), "a");
}

TEST_F(simulated_nodes, the_destructor_ends_the_actors_of_a_paused_node) {
  start();
  begin_job(2h);
  nodes_->pause("a", 1h);
  nodes_->advance(1s);
  nodes_.reset();
  EXPECT_EQ(notes, texts{"a ends"});
}

TEST_F(simulated_nodes, a_seed_repeats_its_run) {
  const auto failover_time = [this](std::uint64_t seed) {
    start(seed);
    nodes_->kill("a");
    EXPECT_TRUE(nodes_->run_until([&] { return !notes.empty(); }, 1min));
    return (*nodes_)["b"].system.now();
  };
  const instant first = failover_time(7);
  EXPECT_NE(failover_time(8), first);
  EXPECT_EQ(failover_time(7), first);
}

TEST_F(simulated_nodes, names_are_checked) {
  start();
  EXPECT_THROW(nodes_->restart("d"), refused);
  EXPECT_THROW(nodes_->partition({"d"}), refused);
  nodes_->add("d");
  EXPECT_THROW(nodes_->add("d"), refused);
  EXPECT_EQ(ask("d"), "a");
}

}  // namespace
}  // namespace muster::testing
