#include "sim/allocations/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::sim::allocations {
namespace {

std::string violations_with(sabotage defect) {
  std::string text;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) text += run_seed(seed, {static_cast<std::size_t>(defect)}).violation;
  return text;
}

TEST(simulated_allocations, give_the_same_trace_for_the_same_seed_and_grant_objects) {
  const auto first = run_seed(1, {});
  EXPECT_EQ(first.trace_hash, run_seed(1, {}).trace_hash);
  EXPECT_GT(first.work_done, 10U);
}

TEST(simulated_allocations, report_the_promise_that_each_sabotage_breaks) {
  using ::testing::HasSubstr;
  EXPECT_THAT(violations_with(sabotage::keeps_ended_sessions), HasSubstr("should have been answered"));
  EXPECT_THAT(violations_with(sabotage::misses_updates), HasSubstr("not free"));
  EXPECT_THAT(violations_with(sabotage::reverses_answers), HasSubstr("overtakes"));
  EXPECT_THAT(violations_with(sabotage::loses_owners), HasSubstr("wrong owner"));
}

}  // namespace
}  // namespace muster::sim::allocations
