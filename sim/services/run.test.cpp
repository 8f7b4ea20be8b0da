#include "sim/services/run.hpp"

#include <gmock/gmock.h>

namespace muster::sim::services {
namespace {

std::string violations_with(sabotage defect) {
  std::string text;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) text += run_seed(seed, {static_cast<std::size_t>(defect)}).violation;
  return text;
}

TEST(simulated_services, give_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_services, report_the_promise_that_each_sabotage_breaks) {
  using ::testing::HasSubstr;
  EXPECT_THAT(violations_with(sabotage::keeps_old_deadlines), HasSubstr("full TTL"));
  EXPECT_THAT(violations_with(sabotage::drops_renewals), HasSubstr("full TTL"));
  EXPECT_THAT(violations_with(sabotage::drops_outcomes), HasSubstr("is dead"));
  EXPECT_THAT(violations_with(sabotage::skips_view_updates), HasSubstr("view is wrong"));
}

}  // namespace
}  // namespace muster::sim::services
