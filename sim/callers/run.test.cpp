#include "sim/callers/run.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::sim::callers {
namespace {

TEST(simulated_callers, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_callers, reports_the_promise_that_each_sabotage_breaks) {
  const std::map<sabotage, std::string_view> symptoms{{sabotage::trusts_first_listing, "a complete listing"},
                                                      {sabotage::sends_twice, "handled twice"},
                                                      {sabotage::ends_without_leaving, "unreachable member"}};
  for (const auto& [defect, symptom] : symptoms) {
    run_outcome outcome;
    while (outcome.violation.find(symptom) == std::string::npos && outcome.seed < 50) {
      outcome = run_seed(outcome.seed + 1, {static_cast<std::size_t>(defect)});
    }
    EXPECT_NE(outcome.violation.find(symptom), std::string::npos) << symptom << ": " << outcome.violation;
  }
}

}  // namespace
}  // namespace muster::sim::callers
