#include "sim/peers/run.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "sim/batch.hpp"
#include "sim/peers/checker.hpp"

namespace muster::sim::peers {
namespace {

TEST(simulation_of_peers, the_same_seed_gives_the_same_trace) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    const auto first = run_seed(seed, {});
    const auto second = run_seed(seed, {});
    EXPECT_EQ(first.trace_hash, second.trace_hash) << "seed " << seed;
    EXPECT_EQ(first.events, second.events) << "seed " << seed;
  }
}

TEST(simulation_of_peers, another_seed_gives_another_trace) {
  std::set<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) traces.insert(run_seed(seed, {}).trace_hash);
  EXPECT_EQ(traces.size(), 6U);
}

TEST(simulation_of_peers, delivers_many_listings_despite_faults) {
  std::uint64_t listings = 0;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) listings += run_seed(seed, {}).work_done;
  EXPECT_GT(listings, 200U) << "a simulation in which nothing happens proves nothing";
}

TEST(simulation_of_peers, each_situation_that_the_checker_counts_occurs_in_some_run) {
  std::vector<std::uint64_t> counts(checker::situation_count);
  for (std::uint64_t seed = 1; seed <= 300 && std::ranges::count(counts, 0U) != 0; ++seed) {
    const auto out = run_seed(seed, {});
    for (std::size_t kind = 0; kind < counts.size(); ++kind) counts[kind] += out.events_of_kind[kind];
  }
  for (std::size_t kind = 0; kind < counts.size(); ++kind) {
    EXPECT_GT(counts[kind], 0U) << to_string(static_cast<checker::situation>(kind));
  }
}

/// The checker must find each deliberate defect within a limited number of seeds.
class sabotaged_simulation_of_peers : public ::testing::TestWithParam<sabotage> {};

TEST_P(sabotaged_simulation_of_peers, is_detected) {
  const auto out = run_batch({.first = 1, .seeds = 200, .jobs = 2, .run = [](std::uint64_t seed) {
                                return run_seed(seed, {.defect = GetParam()});
                              }});
  ASSERT_FALSE(out.failures.empty()) << out.seeds_run << " seeds ran and none found it";
  RecordProperty("seeds", static_cast<int>(out.seeds_run));
  RecordProperty("found", out.failures.front().violation);
}

std::vector<sabotage> every_sabotage() {
  std::vector<sabotage> out;
  for (std::size_t i = 1; i < sabotage_count; ++i) out.push_back(static_cast<sabotage>(i));
  return out;
}

INSTANTIATE_TEST_SUITE_P(every_kind, sabotaged_simulation_of_peers, testing::ValuesIn(every_sabotage()),
                         [](const auto& info) { return std::string{to_string(info.param)}; });

}  // namespace
}  // namespace muster::sim::peers
