#include "sim/accidents/run.hpp"

#include <gmock/gmock.h>

namespace muster::sim::accidents {
namespace {

std::string first_violation_with(sabotage defect) {
  std::string text;
  for (std::uint64_t seed = 1; seed <= 300 && text.empty(); ++seed) {
    text = run_seed(seed, {static_cast<std::size_t>(defect)}).violation;
  }
  return text;
}

TEST(simulated_accidents, give_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_accidents, report_the_promise_that_each_sabotage_breaks) {
  using ::testing::ContainsRegex;
  EXPECT_THAT(first_violation_with(sabotage::hides_terms), ContainsRegex("stops the program"));
  EXPECT_THAT(first_violation_with(sabotage::node_forgets_grid), ContainsRegex("stops the program"));
  EXPECT_THAT(first_violation_with(sabotage::forces_copies), ContainsRegex("stops the program|has deposed"));
  EXPECT_THAT(first_violation_with(sabotage::loss_trusts_slave), ContainsRegex("without its last changes"));
}

}  // namespace
}  // namespace muster::sim::accidents
