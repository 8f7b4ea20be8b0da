#include "sim/messages/run.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::sim::messages {
namespace {

TEST(simulated_messages, give_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_messages, report_the_promise_that_each_sabotage_breaks) {
  const std::map<sabotage, std::string_view> symptoms{{sabotage::hides_letters, "have vanished"},
                                                      {sabotage::handles_twice, "after message"},
                                                      {sabotage::invents_letters, "also handled"}};
  for (const auto& [defect, symptom] : symptoms) {
    run_outcome outcome;
    while (outcome.violation.empty() && outcome.seed < 50) {
      outcome = run_seed(outcome.seed + 1, {static_cast<std::size_t>(defect)});
    }
    EXPECT_NE(outcome.violation.find(symptom), std::string::npos) << symptom << ": " << outcome.violation;
  }
}

}  // namespace
}  // namespace muster::sim::messages
