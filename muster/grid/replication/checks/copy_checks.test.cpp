#include "muster/grid/replication/checks/copy_checks.hpp"

#include <gmock/gmock.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

/// The master "a" and the slave "b". `earlier` is the master's disk one change ago.
struct grid_with_backup : cluster {
  grid_with_backup() {
    start(defaults("a", role::master));
    start(defaults("b", role::slave));
    EXPECT_TRUE(run_until([this] { return is("b", phase::active); }, 10s));
    change("a", "one=1");
    earlier = at("a").disk.live_copy;
    change("a", "two=2");
  }

  void change(const std::string& machine, const std::string& text) {
    const auto call = propose(machine, text);
    run(3s);
    EXPECT_TRUE(answer(machine, call) != nullptr && answer(machine, call)->has_value()) << text;
  }
  /// Starts a master named "a" on `earlier`, while that machine reaches no other.
  void start_copy_on(const std::string& machine, bool is_restored) {
    if (is_restored) earlier.meta = mark_restored(earlier.meta.value()).value();
    for (const auto* other : {"a", "b"}) cut(machine, other);
    if (machine == "a") crash("a");
    nodes()[machine].disk.live_copy = earlier;
    start_on(machine, defaults("a", role::master));
    EXPECT_TRUE(run_until([&] { return is(machine, phase::serving); }, 10s));
  }
  void meet() {
    heal_all();
    run(30s);
  }
  /// The master starts on an empty database that remembers the loss.
  void damage_master() {
    crash("a");
    const auto meta = decode_meta(at("a").disk.live_copy.meta.value()).value();
    at("a").disk.live_copy = {.rows = {}, .log = {}, .meta = encode(after_loss(meta))};
    start(defaults("a", role::master));
  }

  memory_store::copy earlier;
};

TEST(a_restored_copy, steps_down_with_its_own_changes_and_the_master_reports_it_while_it_runs) {
  grid_with_backup grid;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.change("spare", "own=1");
  grid.meet();
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("b", phase::active) && grid.is("spare", phase::stepped_down));
  EXPECT_TRUE(grid.at("spare").machine->published.contains("own"));
  EXPECT_TRUE(grid.at("a").replica->health(grid.now()).open_conflicts.contains("a"));
  grid.crash("spare");
  grid.run(30s);
  EXPECT_TRUE(grid.at("a").replica->health(grid.now()).open_conflicts.empty());
}

/// The machine "spare" has a copy of the slave's disk, and reaches no other machine. It is configured as a first
/// server.
struct grid_with_copied_slave : grid_with_backup {
  grid_with_copied_slave() {
    spare.keeps_role = true;
    auto& disk = nodes()["spare"].disk.live_copy = at("b").disk.live_copy;
    disk.meta = mark_restored(disk.meta.value(), spare).value();
    for (const auto* other : {"a", "b"}) cut("spare", other);
    start(spare);
    run(5s);
    EXPECT_TRUE(is("spare", phase::searching));
  }
  /// Returns whether the new term is that of a copy.
  bool promote_spare() {
    promote("spare", "spare");
    EXPECT_TRUE(run_until([this] { return is("spare", phase::serving); }, 10s));
    return at("spare").replica->history().terms.current().is_begun_by_copy();
  }

  options spare{defaults("spare", role::master)};
};

TEST(a_copied_slave, that_was_promoted_in_isolation_does_not_depose_the_master) {
  grid_with_copied_slave grid;
  EXPECT_TRUE(grid.promote_spare());
  grid.change("spare", "own=1");
  grid.meet();
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("b", phase::active) && !grid.is("spare", phase::serving));
  EXPECT_FALSE(grid.at("a").machine->published.contains("own"));
}

TEST(a_copied_slave, is_still_a_copy_after_its_unused_term_was_removed) {
  grid_with_copied_slave grid;
  EXPECT_TRUE(grid.promote_spare());
  grid.start_on("spare", cluster::defaults("renamed", role::slave));
  grid.run(5s);
  grid.spare.role = role::slave;
  grid.start(grid.spare);
  grid.run(5s);
  EXPECT_TRUE(grid.promote_spare());
}

TEST(a_copied_slave, that_has_followed_the_master_is_no_copy_any_more) {
  grid_with_copied_slave grid;
  grid.meet();
  grid.crash("a");
  EXPECT_FALSE(grid.promote_spare());
}

TEST(a_copied_slave, can_replace_a_lost_master_for_the_other_slaves) {
  grid_with_copied_slave grid;
  grid.crash("a");
  EXPECT_TRUE(grid.promote_spare());
  grid.meet();
  grid.change("spare", "three=3");
  EXPECT_TRUE(grid.at("b").machine->published.contains("three"));
}

TEST(a_restored_copy, keeps_the_master_neither_from_restarting_nor_from_handing_over) {
  grid_with_backup grid;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.crash("a");
  grid.meet();
  grid.start(cluster::defaults("a", role::master));
  grid.run(30s);
  EXPECT_TRUE(grid.is("a", phase::serving));
  grid.promote("a", "b");
  grid.run(30s);
  EXPECT_TRUE(grid.is("b", phase::serving) && grid.is("a", phase::active));
}

TEST(a_restored_copy, can_return_as_a_slave_and_saves_its_own_changes) {
  grid_with_backup grid;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.change("spare", "own=1");
  grid.heal_all();
  grid.start(cluster::defaults("spare", role::slave));
  grid.run(30s);
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("spare", phase::active));
  EXPECT_EQ(grid.at("spare").tails.size(), 1U);
}

TEST(a_restored_copy, that_the_slaves_have_gone_on_with_deposes_the_master_that_returns) {
  grid_with_backup grid;
  grid.earlier = grid.at("a").disk.live_copy;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.cut("a", "b");
  grid.heal("spare", "b");
  grid.run(30s);
  grid.change("spare", "three=3");
  grid.meet();
  EXPECT_TRUE(grid.is("spare", phase::serving) && grid.is("b", phase::active) && grid.is("a", phase::stepped_down));
}

TEST(a_restored_copy, that_a_slave_follows_deposes_the_returning_master_even_before_its_first_change) {
  grid_with_backup grid;
  grid.earlier = grid.at("a").disk.live_copy;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.cut("a", "b");
  grid.heal("spare", "b");
  grid.run(30s);
  grid.meet();
  EXPECT_TRUE(grid.is("spare", phase::serving) && grid.is("b", phase::active) && grid.is("a", phase::stepped_down));
}

TEST(a_restored_copy, does_not_make_a_slave_drop_the_last_acknowledged_change) {
  grid_with_backup grid;
  grid.earlier = grid.at("a").disk.live_copy;
  const auto call = grid.propose("a", "last=3");
  ASSERT_TRUE(grid.run_until([&] { return grid.answer("a", call) != nullptr; }, 3s));
  grid.start_copy_on("a", /*is_restored=*/true);
  grid.meet();
  EXPECT_TRUE(grid.is("b", phase::refused) && grid.at("b").machine->published.contains("last"));
}

TEST(a_restored_copy, does_not_depose_a_master_that_was_itself_restored_once) {
  grid_with_backup grid;
  const auto backup = grid.earlier = grid.at("a").disk.live_copy;
  grid.start_copy_on("a", /*is_restored=*/true);
  grid.meet();
  grid.change("a", "three=3");
  grid.earlier = backup;
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.meet();
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("b", phase::active) && grid.is("spare", phase::stepped_down));
}

TEST(a_master_without_slaves, is_not_deposed_by_the_machine_from_which_it_has_moved) {
  cluster grid;
  grid.start(cluster::defaults("a", role::master));
  grid.run(10s);
  grid.crash("a");
  auto& moved = grid.nodes()["new"].disk.live_copy = grid.at("a").disk.live_copy;
  moved.meta = mark_restored(moved.meta.value()).value();
  grid.start_on("new", cluster::defaults("a", role::master));
  grid.run(10s);
  (void)grid.propose("new", "since=1");
  grid.run(3s);
  grid.start(cluster::defaults("a", role::master));
  grid.run(30s);
  EXPECT_TRUE(grid.is("new", phase::serving) && grid.is("a", phase::start_refused));
}

TEST(a_restored_slave, that_is_promoted_alone_makes_no_other_slave_drop_an_acknowledged_change) {
  grid_with_backup grid;
  grid.earlier = grid.at("b").disk.live_copy;
  grid.earlier.meta = mark_restored(grid.earlier.meta.value()).value();
  const auto call = grid.propose("a", "last=3");
  ASSERT_TRUE(grid.run_until([&] { return grid.answer("a", call) != nullptr; }, 3s));
  for (const auto* name : {"a", "b"}) grid.crash(name);
  grid.nodes()["c"].disk.live_copy = grid.earlier;
  grid.start(cluster::defaults("c", role::slave));
  grid.run(10s);
  grid.promote("c", "c");
  grid.run(20s);
  ASSERT_TRUE(grid.is("c", phase::serving));
  grid.start(cluster::defaults("b", role::slave));
  grid.run(30s);
  EXPECT_TRUE(grid.is("b", phase::refused) && grid.at("b").machine->published.contains("last"));
}

TEST(a_cloned_master, steps_down_alone) {
  grid_with_backup grid;
  grid.start_copy_on("spare", /*is_restored=*/false);
  for (const auto* text : {"own=1", "own=2"}) grid.change("spare", text);
  grid.meet();
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("spare", phase::stepped_down));
}

TEST(a_master_from_a_snapshot, steps_down_for_a_slave_that_is_ahead) {
  grid_with_backup grid;
  grid.start_copy_on("a", /*is_restored=*/false);
  grid.meet();
  EXPECT_THAT(grid.at("a").replica->status().status_message, HasSubstr("rolled back to an older state"));
}

TEST(a_master_from_a_snapshot, does_not_mix_its_changes_with_those_of_a_slave) {
  grid_with_backup grid;
  grid.start_copy_on("a", /*is_restored=*/false);
  for (const auto* text : {"own=1", "own=2"}) grid.change("a", text);
  grid.meet();
  EXPECT_THAT(grid.at("b").replica->status().status_message, HasSubstr("different changes under the number 2"));
}

TEST(a_damaged_master, resumes_its_term_with_the_data_of_a_slave_that_has_all) {
  grid_with_backup grid;
  grid.damage_master();
  grid.run(10s);
  EXPECT_TRUE(grid.is("a", phase::serving) && grid.is("b", phase::active));
  EXPECT_EQ(grid.at("a").replica->history().terms.current().number, 1U);
  EXPECT_EQ(grid.at("a").machine->published.size(), 2U);
}

TEST(a_damaged_master, waits_for_an_operator_if_the_slave_lacks_a_change_also_after_a_restart) {
  grid_with_backup grid;
  grid.cut("a", "b");
  grid.change("a", "lone=3");
  grid.damage_master();
  grid.start(cluster::defaults("a", role::master));
  grid.meet();
  EXPECT_FALSE(grid.at("a").replica->basic_status().has_database);
  EXPECT_THAT(grid.at("a").replica->status().status_message, HasSubstr("muster replicas promote"));
  grid.promote("b", "b");
  grid.run(10s);
  EXPECT_TRUE(grid.is("a", phase::active));
}

TEST(a_damaged_master, says_why_it_does_not_follow_a_master_that_lacks_replicated_changes) {
  grid_with_backup grid;
  grid.crash("b");
  grid.damage_master();
  grid.start_copy_on("spare", /*is_restored=*/true);
  grid.meet();
  EXPECT_THAT(grid.at("a").replica->status().status_message, HasSubstr("muster replicas rejoin"));
  EXPECT_TRUE(grid.is("a", phase::refused));
}

TEST(other_rows_at_the_same_serial, are_a_conflict_until_the_slave_has_a_new_copy) {
  grid_with_backup grid;
  grid.crash("b");
  grid.at("b").disk.live_copy.rows.begin()->second.back() = '7';
  auto options = cluster::defaults("b", role::slave);
  grid.start(options);
  grid.run(60s);
  EXPECT_THAT(grid.at("a").replica->health(grid.now()).open_conflicts.at("b"), HasSubstr("rows differ"));
  options.initdb_from_replica = "a";
  grid.start(options);
  grid.run(3s);
  EXPECT_TRUE(grid.at("a").replica->health(grid.now()).open_conflicts.empty());
}

TEST(a_slave_without_a_digest, is_not_reported_for_different_rows) {
  grid_with_backup grid;
  grid.at("b").disk.has_digest = false;
  grid.start(cluster::defaults("b", role::slave));
  grid.run(60s);
  EXPECT_FALSE(grid.reported("a", event_kind::data_differs) || grid.reported("b", event_kind::data_differs));
}

TEST(a_snapshot, is_not_installed_if_it_differs_from_the_senders_database) {
  grid_with_backup grid;
  grid.at("a").machine->published.at("one").value = "7";
  grid.start(cluster::defaults("c", role::slave));
  grid.run(10s);
  EXPECT_FALSE(grid.at("c").replica->basic_status().has_database);
  EXPECT_THAT(grid.last_event_message("c", event_kind::apply_failed), HasSubstr("digest"));
}

}  // namespace
}  // namespace muster::grid::replication::testing
