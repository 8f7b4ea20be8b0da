#include "sim/whole_grid/run.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/services/problems/problem.hpp"

namespace muster::sim::whole_grid {
namespace {

/// Whether some seed breaks the promise with these words. `first` shortens the search for a rare one.
bool is_found(sabotage defect, std::string_view words, std::uint64_t first = 1) {
  for (std::uint64_t seed = first; seed < first + 2000; ++seed) {
    if (has_only_ordinary_faults(seed)) continue;
    if (run_seed(seed, {static_cast<std::size_t>(defect)}).violation.find(words) != std::string::npos) return true;
  }
  return false;
}

TEST(simulated_grid, gives_the_same_trace_for_the_same_seed) {
  EXPECT_EQ(run_seed(1, {}).trace_hash, run_seed(1, {}).trace_hash);
}

TEST(simulated_grid, undid_an_earlier_update_after_a_rejected_one) { EXPECT_EQ(run_seed(725, {}).violation, ""); }

TEST(simulated_grid, drained_a_resumed_node_after_a_replicas_disk_had_hung) {
  EXPECT_EQ(run_seed(500, {}).violation, "");
}

TEST(simulated_grid, promoted_a_refused_slave_that_had_imported_data) { EXPECT_EQ(run_seed(1160, {}).violation, ""); }

// Each search is a test of its own, because together they take minutes.

TEST(simulated_grid, reports_a_grid_that_hides_terms) {
  EXPECT_TRUE(is_found(sabotage::hides_terms, "stops the healthy program"));
}

TEST(simulated_grid, reports_a_grid_that_hides_missing_changes) {
  EXPECT_TRUE(is_found(sabotage::hides_missing_changes, "is promoted without the change", /*first=*/700));
}

TEST(simulated_grid, reports_a_grid_whose_node_forgets_grid) {
  EXPECT_TRUE(is_found(sabotage::node_forgets_grid, "stops the healthy program"));
}

TEST(simulated_grid, reports_a_grid_whose_node_loses_plans) {
  EXPECT_TRUE(is_found(sabotage::node_loses_plans, "does not run its program"));
}

TEST(simulated_grid, reports_a_grid_that_forces_copies) {
  EXPECT_TRUE(is_found(sabotage::forces_copies, "stops the healthy program"));
}

TEST(simulated_grid, reports_a_grid_that_ignores_disks) {
  EXPECT_TRUE(is_found(sabotage::ignores_disks, "shows no problem while the disk"));
}

TEST(simulated_grid, reports_a_grid_that_calls_failing_disks_writable) {
  EXPECT_TRUE(is_found(sabotage::ignores_disks, "says that it is writable"));
}

TEST(simulated_grid, reports_a_grid_that_stops_on_failure) {
  EXPECT_TRUE(is_found(sabotage::stops_on_failure, "stops the healthy program"));
}

TEST(simulated_grid, reports_a_grid_that_loses_revocations) {
  EXPECT_TRUE(is_found(sabotage::loses_revocations, "accepts the revoked certificate"));
}

TEST(simulated_grid, reports_a_grid_that_obeys_revoked_certificates) {
  EXPECT_TRUE(is_found(sabotage::loses_revocations, "obeys the revoked certificate"));
}

TEST(simulated_grid, reports_a_grid_that_writes_back_blindly) {
  EXPECT_TRUE(is_found(sabotage::writes_back_blindly, "by scaler"));
}

TEST(simulated_grid, reports_a_grid_that_forgets_rollouts) {
  EXPECT_TRUE(is_found(sabotage::forgets_rollouts, "rollouts do not end"));
}

TEST(simulated_grid, reports_a_grid_that_updates_at_once) {
  EXPECT_TRUE(is_found(sabotage::updates_at_once, "leaves the service empty"));
}

TEST(simulated_grid, reports_a_grid_that_drains_the_last_instance) {
  EXPECT_TRUE(is_found(sabotage::forces_drains, "leaves the service empty"));
}

TEST(simulated_grid, reports_a_grid_that_restarts_the_last_instance) {
  EXPECT_TRUE(is_found(sabotage::accepts_outages, "leaves the service empty"));
}

TEST(simulated_grid, reports_a_grid_that_forgets_named_ports) {
  EXPECT_TRUE(is_found(sabotage::forgets_named_ports, "lists a named port"));
}

bool is_found_in_status(sabotage defect, std::string_view words) {
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    if (run_status_seed(seed, {static_cast<std::size_t>(defect)}).violation.contains(words)) return true;
  }
  return false;
}

TEST(simulated_status, reports_a_grid_that_probes_no_ports) {
  EXPECT_TRUE(is_found_in_status(sabotage::probes_no_ports, "can use no replica"));
}

TEST(simulated_status, reports_a_grid_that_hides_unreached_replicas) {
  EXPECT_TRUE(is_found_in_status(sabotage::hides_unreached, "the status was clean"));
}

TEST(simulated_status, reports_a_grid_that_hides_settings) {
  EXPECT_TRUE(is_found_in_status(sabotage::hides_settings, "no change succeeds"));
}

TEST(simulated_status, reports_a_grid_that_raises_a_false_alert) {
  EXPECT_TRUE(is_found_in_status(sabotage::invents_settings, "false alert"));
}

TEST(simulated_grid, meets_each_problem_of_replicas_nodes_and_disks) {
  using enum grid::services::problems::kind;
  std::vector missing{no_master,     replica_in_trouble,  replica_refused,    data_differs,
                      slave_missing, slave_behind,        node_down,          node_never_connected,
                      agent_missing, other_grid,          servers_kept,       disk_failing,
                      disk_filling,  installation_failed, revocation_missing, changes_set_aside};
  for (std::uint64_t seed = 1; seed <= 2000 && !missing.empty(); ++seed) {
    if (has_only_ordinary_faults(seed)) continue;
    const auto seen = run_seed(seed, {}).events_of_kind;
    std::erase_if(missing,
                  [&](grid::services::problems::kind kind) { return seen.at(static_cast<std::size_t>(kind)) != 0; });
  }
  EXPECT_THAT(missing, ::testing::IsEmpty());
}

}  // namespace
}  // namespace muster::sim::whole_grid
