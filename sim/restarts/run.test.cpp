#include "sim/restarts/run.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::sim::restarts {
namespace {

TEST(simulated_restarts, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_restarts, reports_the_promise_that_each_sabotage_breaks) {
  const std::map<sabotage, std::string_view> symptoms{{sabotage::seeds_do_not_wait, "starts a second"},
                                                      {sabotage::skips_a_row, "has delivered"}};
  for (const auto& [defect, symptom] : symptoms) {
    run_outcome outcome;
    while (outcome.violation.find(symptom) == std::string::npos && outcome.seed < 50) {
      outcome = run_seed(outcome.seed + 1, {static_cast<std::size_t>(defect)});
    }
    EXPECT_NE(outcome.violation.find(symptom), std::string::npos) << symptom << ": " << outcome.violation;
  }
}

}  // namespace
}  // namespace muster::sim::restarts
