#include "sim/placement/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::sim::placement {
namespace {

std::string first_violation(sabotage defect) {
  std::string violation;
  for (std::uint64_t seed = 1; seed <= 400 && violation.empty(); ++seed) {
    violation = run_seed(seed, {static_cast<std::size_t>(defect)}).violation;
  }
  return violation;
}

TEST(simulated_placement, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
  EXPECT_EQ(run_seed(2, {}).trace_hash, run_seed(2, {}).trace_hash);
}

TEST(simulated_placement, reports_the_promise_that_each_sabotage_breaks) {
  using ::testing::HasSubstr;
  EXPECT_THAT(first_violation(sabotage::ignores_majority), HasSubstr("after its successor has started"));
  EXPECT_THAT(first_violation(sabotage::stops_clocks), HasSubstr("after its successor has started"));
  EXPECT_THAT(first_violation(sabotage::sends_twice), HasSubstr("handled twice"));
  EXPECT_THAT(first_violation(sabotage::drops_messages), HasSubstr("lost without a fault"));
}

TEST(simulated_placement, fails_if_an_assumption_of_the_majority_of_hosts_is_broken) {
  for (const auto defect : {sabotage::stops_clocks_of_hosts, sabotage::restarts_alone}) {
    EXPECT_THAT(first_violation(defect), ::testing::HasSubstr("after its successor has started"));
  }
}

TEST(simulated_placement, fails_without_any_one_rule_of_the_lease_record) {
  using ::testing::HasSubstr;
  for (const auto defect : {sabotage::ignores_versions, sabotage::removes_at_once, sabotage::trusts_new_record}) {
    EXPECT_THAT(first_violation(defect), HasSubstr("after its successor has started"));
  }
  EXPECT_THAT(first_violation(sabotage::skips_roll_call), HasSubstr("no side runs"));
}

}  // namespace
}  // namespace muster::sim::placement
