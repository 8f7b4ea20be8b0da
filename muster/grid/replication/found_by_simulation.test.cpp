// Regression tests for defects that the simulator muster-sim found. Each test is named after the defect's symptom.
#include <gtest/gtest.h>

#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::vector<std::string> long_changes(std::size_t count) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < count; ++i) out.push_back(fmt::format("k{}={}", i, std::string(60, 'v')));
  return out;
}

options with_short_log(options options) {
  options.log_entries_max = 2;
  options.log_bytes_max = 100;
  options.log_bytes_hard_max = 200;
  return options;
}

TEST(found_by_simulation, a_change_was_answered_without_the_slave_that_became_active_during_its_commit) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    cluster grid{seed};
    grid.faults.commit_time_max = milliseconds{60};
    grid.start(cluster::defaults("M", role::master));
    ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
    bool active_slaves_have_change = true;
    grid.on_answer = [&](cluster::node& node, const completion& reply) {
      if (!reply.outcome) return;
      for (const auto& slave : node.replica->status().slaves) {
        active_slaves_have_change = active_slaves_have_change &&
                                    (!slave.active || grid.at(slave.name).replica->history().last >= *reply.outcome);
      }
    };
    grid.start(cluster::defaults("A", role::slave));
    for (int i = 0; i < 60 && active_slaves_have_change; ++i) {
      grid.propose("M", fmt::format("k=v{}", i));
      grid.run(milliseconds{10});
    }
    ASSERT_TRUE(active_slaves_have_change) << "seed " << seed;
  }
}

TEST(found_by_simulation, the_number_of_waiting_barriers_had_no_limit) {
  cluster grid;
  options master = cluster::defaults("M", role::master);
  master.proposals_max = 4;
  grid.start(master);
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{5}));
  grid.pause("A");
  grid.propose("M", "a=1");
  std::vector<std::uint64_t> barriers;
  barriers.reserve(5);
  for (int i = 0; i < 5; ++i) barriers.push_back(grid.barrier("M"));
  EXPECT_EQ(grid.answer("M", barriers[0]), nullptr);
  const auto* last = grid.answer("M", barriers[4]);
  ASSERT_NE(last, nullptr);
  ASSERT_FALSE(*last);
  EXPECT_EQ(last->error().code, errc::limit_exceeded);
}

TEST(found_by_simulation, a_change_stored_after_another_master_took_over_was_dropped_without_being_saved_to_a_file) {
  cluster grid;
  grid.faults.commit_time_max = milliseconds{1};
  grid.start(cluster::defaults("M", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  for (const char* slave : {"A", "B"}) {
    grid.start(cluster::defaults(slave, role::slave));
    ASSERT_TRUE(grid.run_until([&] { return grid.is(slave, phase::active); }, seconds{5}));
  }
  grid.cut("M", "B");
  grid.propose("M", "lost=1");
  ASSERT_TRUE(
      grid.run_until([&] { return grid.at("A").storing && !grid.at("A").storing->log_append.empty(); }, seconds{5}));
  grid.at("A").commit_ends_at = grid.now() + seconds{20};  // A's commit ends after B has become master
  grid.crash("M");
  grid.crash("B");
  grid.start(cluster::defaults("B", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("B", phase::serving); }, seconds{10}));
  grid.propose("B", "new=1");
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{60}));
  EXPECT_EQ(grid.at("A").replica->history().last, grid.at("B").replica->history().last);
  EXPECT_EQ(grid.at("A").tails.size(), 1U);
}

TEST(found_by_simulation, diverged_changes_that_exceeded_the_size_limit_of_the_log_were_saved_only_in_part) {
  cluster grid;
  grid.start(with_short_log(cluster::defaults("M", role::master)));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{5}));
  grid.cut("M", "A");
  grid.propose_together("M", long_changes(20));
  grid.run(milliseconds{100});
  grid.crash("M");
  grid.stop("A");
  grid.heal_all();
  grid.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::serving); }, seconds{5}));
  grid.start(with_short_log(cluster::defaults("M", role::slave)));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::active); }, seconds{10}));
  ASSERT_EQ(grid.at("M").tails.size(), 1U);
  const auto tail = decode_tail(grid.at("M").tails[0].content);
  ASSERT_TRUE(tail);
  EXPECT_EQ(tail->entries.size(), 20U);
}

TEST(found_by_simulation, a_snapshot_whose_log_lacked_some_unacknowledged_changes_was_refused_for_ever) {
  cluster grid;
  grid.start(with_short_log(cluster::defaults("M", role::master)));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{5}));
  grid.cut("M", "A");
  grid.propose_together("M", long_changes(20));
  // A cannot acknowledge the 20 changes, so they are still unacknowledged when the master sends B a snapshot.
  grid.start(cluster::defaults("B", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.at("B").replica->history().last == serial{20}; }, seconds{10}));
  EXPECT_FALSE(grid.reported("B", event_kind::apply_failed));
}

TEST(found_by_simulation, endpoints_that_changed_while_a_session_was_being_opened_were_never_announced) {
  cluster grid;
  grid.start(cluster::defaults("M", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::opening); }, seconds{5}));
  grid.at("A").replica->handle_report(text("elsewhere"), grid.now());
  const auto is_announced = [&] {
    const auto& replicas = grid.at("M").replicas.replicas;
    return std::ranges::any_of(replicas,
                               [](const replica_info& replica) { return replica.report == text("elsewhere"); });
  };
  EXPECT_TRUE(grid.run_until(is_announced, seconds{10}));
}

}  // namespace
}  // namespace muster::grid::replication::testing
