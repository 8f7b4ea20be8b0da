#include "sim/agents/run.hpp"

#include <gtest/gtest.h>

namespace muster::sim::agents {
namespace {

bool is_found(sabotage defect, std::string_view promise) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    if (run_seed(seed, {static_cast<std::size_t>(defect)}).violation.find(promise) != std::string::npos) return true;
  }
  return false;
}

TEST(simulated_agents, give_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_agents, do_not_show_an_agent_that_has_left_while_another_replica_starts) {
  EXPECT_EQ(run_seed(232, {}).violation, "");
}

TEST(simulated_agents, are_not_blamed_for_the_documented_delay_while_a_replica_starts) {
  EXPECT_EQ(run_seed(260, {}).violation, "");
}

TEST(simulated_agents, report_the_promise_that_each_sabotage_breaks) {
  EXPECT_TRUE(is_found(sabotage::forgets_writes, "lost an answered edit"));
  EXPECT_TRUE(is_found(sabotage::drops_reports, "the mirror"));
  EXPECT_TRUE(is_found(sabotage::outlasts_grace, "flaps"));
  EXPECT_TRUE(is_found(sabotage::drops_answers, "no answer"));
  EXPECT_TRUE(is_found(sabotage::hides_silence, "a silent agent passes"));
  EXPECT_TRUE(is_found(sabotage::drops_versions, "an older state"));
  EXPECT_TRUE(is_found(sabotage::hides_cut, "flaps"));
}

}  // namespace
}  // namespace muster::sim::agents
