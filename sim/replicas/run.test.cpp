#include "sim/replicas/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "muster/grid/replication/ready.hpp"
#include "sim/batch.hpp"

namespace muster::sim::replicas {
namespace {

TEST(simulation, the_same_seed_gives_the_same_trace) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const auto first = run_seed(seed, {});
    const auto second = run_seed(seed, {});
    EXPECT_EQ(first.trace_hash, second.trace_hash) << "seed " << seed;
    EXPECT_EQ(first.events, second.events) << "seed " << seed;
  }
}

TEST(simulation, another_seed_gives_another_trace) {
  std::set<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) traces.insert(run_seed(seed, {}).trace_hash);
  EXPECT_EQ(traces.size(), 8U);
}

TEST(simulation, commits_many_changes_despite_faults) {
  std::uint64_t confirmed = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) confirmed += run_seed(seed, {}).work_done;
  EXPECT_GT(confirmed, 500U) << "a simulation in which nothing happens proves nothing";
}

TEST(simulation, produces_every_kind_of_replication_event) {
  std::vector<std::uint64_t> counts(static_cast<std::size_t>(grid::replication::event_kind::takeover_trouble) + 1);
  // This world has no damaged or cloned disks; copy_checks.test.cpp has the disputes that these cause.
  counts.at(static_cast<std::size_t>(grid::replication::event_kind::data_differs)) = 1;
  // The rarest event occurs only once in a few hundred seeds.
  for (std::uint64_t seed = 1; seed <= 2000 && std::ranges::count(counts, 0U) != 0; ++seed) {
    const auto out = run_seed(seed, {.has_arbiter = seed <= 20});
    for (std::size_t kind = 0; kind < out.events_of_kind.size(); ++kind) counts.at(kind) += out.events_of_kind[kind];
  }
  for (std::size_t kind = 0; kind < counts.size(); ++kind) {
    EXPECT_GT(counts[kind], 0U) << to_string(static_cast<grid::replication::event_kind>(kind));
  }
}

TEST(simulation, final_check_waits_for_the_restart_of_a_master_whose_disk_failed_as_the_faults_ended) {
  EXPECT_EQ(run_seed(/*seed=*/7822, {.has_commands = false}).violation, "");
}

TEST(simulation, does_not_blame_the_arbiter_for_a_fault_that_has_waited_for_the_next_change) {
  EXPECT_EQ(run_seed(785, {.has_arbiter = true, .has_commands = false}).violation, "");
}

TEST(simulation, final_handover_does_not_keep_asking_a_master_that_has_left_because_of_its_full_disk) {
  // The defect loses nothing with this seed. It only leads the run into this situation.
  EXPECT_EQ(run_seed(/*seed=*/98, {.defect = sabotage::record_lacks_serial, .has_arbiter = true}).violation, "");
}

/// Proves that the checker works: it must find a deliberate defect within a limited number of seeds.
class sabotaged_simulation : public ::testing::TestWithParam<sabotage> {};

TEST_P(sabotaged_simulation, is_detected) {
  const auto out = run_batch(
      {.first = 1, .seeds = 1000, .jobs = 2, .run = [](std::uint64_t seed) {
         return run_seed(seed, {.defect = GetParam(), .has_arbiter = GetParam() >= sabotage::stops_waiting_early});
       }});
  ASSERT_FALSE(out.failures.empty()) << out.seeds_run << " seeds ran and none found it";
  if (GetParam() >= sabotage::stops_waiting_early) {
    EXPECT_THAT(out.failures.front().violation,
                ::testing::ContainsRegex("has lost|does not hold it|were acknowledged|not acknowledged|lacks change"));
  }
  RecordProperty("seeds", static_cast<int>(out.seeds_run));
  RecordProperty("found", out.failures.front().violation);
}

INSTANTIATE_TEST_SUITE_P(every_kind, sabotaged_simulation,
                         testing::Values(sabotage::answers_before_durable, sabotage::acknowledges_unread,
                                         sabotage::forgets_erasures, sabotage::slave_skips_changes,
                                         sabotage::tears_commits, sabotage::tail_is_not_written,
                                         sabotage::clones_a_master, sabotage::swallows_heartbeats,
                                         sabotage::loses_completions, sabotage::stops_waiting_early,
                                         sabotage::lists_early, sabotage::takes_over_unlisted,
                                         sabotage::candidate_acknowledges, sabotage::restore_keeps_disk_id,
                                         sabotage::answers_from_own_copy, sabotage::record_lacks_serial),
                         [](const auto& info) { return std::string{to_string(info.param)}; });

}  // namespace
}  // namespace muster::sim::replicas
