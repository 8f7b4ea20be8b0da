#include "sim/nodes/run.hpp"

#include <gtest/gtest.h>

namespace muster::sim::nodes {
namespace {

bool is_detected(sabotage defect, std::string_view expected_text) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    if (run_seed(seed, {.defect = defect}).violation.find(expected_text) != std::string::npos) return true;
  }
  return false;
}

TEST(simulated_nodes, give_the_same_trace_for_the_same_seed_and_get_work_done) {
  std::uint64_t successes = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const auto outcome = run_seed(seed, {});
    EXPECT_EQ(outcome.trace_hash, run_seed(seed, {}).trace_hash) << "seed " << seed;
    successes += outcome.work_done;
  }
  EXPECT_GT(successes, 100U);
}

TEST(simulated_nodes, report_the_expected_violation_for_each_sabotage) {
  EXPECT_TRUE(is_detected(sabotage::loses_reports, "incorrect view"));
  EXPECT_TRUE(is_detected(sabotage::loses_plans, "outdated"));
  // With `removes_dropped`, a replica tells a node to delete the data of a server that was only moved to another node.
  EXPECT_TRUE(is_detected(sabotage::removes_dropped, "no administrator has removed"));
  EXPECT_TRUE(is_detected(sabotage::overlooks_leftovers, "second process"));
  EXPECT_TRUE(is_detected(sabotage::loses_records, "has not adopted"));
  EXPECT_TRUE(is_detected(sabotage::loses_notifications, "observer has missed"));
  EXPECT_TRUE(is_detected(sabotage::loses_answers, "without an answer"));
  EXPECT_TRUE(is_detected(sabotage::waits_for_files, "whose files hang"));
}

}  // namespace

}  // namespace muster::sim::nodes
