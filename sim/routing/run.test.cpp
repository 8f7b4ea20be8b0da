#include "sim/routing/run.hpp"

#include <gtest/gtest.h>

#include <map>

namespace muster::sim::routing {
namespace {

TEST(simulated_routing, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_routing, reports_the_promise_that_each_sabotage_breaks) {
  const std::map<sabotage, std::string_view> symptoms{{sabotage::ignores_role, "lacks the role"},
                                                      {sabotage::misnames_worker, "does not list"},
                                                      {sabotage::drops_jobs, "is lost"},
                                                      {sabotage::drops_news, "misses publication"},
                                                      {sabotage::publishes_twice, "handled twice"},
                                                      {sabotage::delays_news, "out of order"},
                                                      {sabotage::stays_subscribed, "in the quiet cluster"}};
  for (const auto& [defect, symptom] : symptoms) {
    run_outcome outcome;
    while (outcome.violation.empty() && outcome.seed < 50) {
      outcome = run_seed(outcome.seed + 1, {static_cast<std::size_t>(defect)});
    }
    EXPECT_NE(outcome.violation.find(symptom), std::string::npos) << symptom << ": " << outcome.violation;
  }
}

}  // namespace
}  // namespace muster::sim::routing
