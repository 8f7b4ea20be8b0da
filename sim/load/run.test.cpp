#include "sim/load/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::sim::load {
namespace {

std::string first_violation(sabotage defect) {
  std::string violation;
  for (std::uint64_t seed = 1; seed <= 50 && violation.empty(); ++seed) {
    violation = run_seed(seed, {static_cast<std::size_t>(defect)}).violation;
  }
  return violation;
}

TEST(simulated_load, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_load, reports_the_promise_that_each_sabotage_breaks) {
  using ::testing::HasSubstr;
  EXPECT_THAT(first_violation(sabotage::hands_over_at_once), HasSubstr("is cut off"));
  EXPECT_THAT(first_violation(sabotage::calls_all_safe), HasSubstr("safe to repeat, but is handled"));
  EXPECT_THAT(first_violation(sabotage::hashes_at_random), HasSubstr("has two workers"));
  EXPECT_THAT(first_violation(sabotage::never_sheds), HasSubstr("although all is calm"));
}

}  // namespace
}  // namespace muster::sim::load
