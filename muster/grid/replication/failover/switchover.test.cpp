#include "muster/grid/replication/failover/switchover.hpp"

#include <gtest/gtest.h>
#include <chrono>
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

struct a_promotion : ::testing::Test {
  a_promotion() {
    for (const auto* name : {"M", "A", "B"}) launch(name);
  }
  void launch(const std::string& name) {
    grid.start(cluster::defaults(name, name == "M" ? role::master : role::slave));
    settle();
  }
  void settle() { grid.run(std::chrono::seconds{25}); }
  std::string masters() {
    std::string names;
    for (const auto* name : {"M", "A", "B"}) names += grid.is(name, phase::serving) ? name : "";
    return names;
  }

  cluster grid;
};

TEST_F(a_promotion, answers_the_changes_before_it_and_refuses_those_after_it) {
  const auto before = grid.propose("M", "a=1");
  const auto promotion = grid.promote("M", "A");
  const auto after = grid.propose("M", "b=1");
  settle();
  EXPECT_TRUE(*grid.answer("M", promotion));
  EXPECT_EQ(*grid.answer("M", before), grid.at("A").replica->history().last);
  EXPECT_EQ(grid.answer("M", after)->error().code, errc::not_master);
  EXPECT_EQ(masters(), "A");
}

TEST_F(a_promotion, during_the_restart_of_the_master_does_not_leave_the_grid_without_one) {
  grid.promote("M", "A");
  settle();
  grid.crash("A");
  settle();
  grid.start(cluster::defaults("A", role::slave));
  const auto promotion = grid.promote("B", "B");
  settle();
  EXPECT_FALSE(*grid.answer("B", promotion));
  EXPECT_EQ(masters(), "A");
}

TEST_F(a_promotion, of_a_slave_that_has_just_fallen_silent_keeps_the_master) {
  grid.pause("A");
  const auto promotion = grid.promote("M", "A");
  settle();
  EXPECT_FALSE(*grid.answer("M", promotion));
  EXPECT_EQ(masters(), "M");
}

TEST_F(a_promotion, of_two_slaves_at_once_makes_no_two_masters) {
  grid.crash("M");
  settle();
  grid.promote("A", "A");
  grid.promote("B", "B");
  settle();
  EXPECT_LE(masters().size(), 1U);
  EXPECT_FALSE(grid.is("A", phase::stepped_down) || grid.is("B", phase::stepped_down));
}

TEST_F(a_promotion, that_another_one_overtakes_fails_and_does_not_leave_its_outcome_unknown) {
  const auto promotion = grid.promote("M", "A");
  while (grid.is("M", phase::serving)) grid.run(std::chrono::microseconds{100});
  grid.crash("A");
  grid.run(std::chrono::milliseconds{100});
  grid.promote("B", "B");
  settle();
  EXPECT_EQ(masters(), "B");
  EXPECT_EQ(grid.answer("M", promotion)->error().code, errc::conflict);
}

TEST_F(a_promotion, while_an_arbiter_is_being_adopted_does_not_leave_the_grid_without_a_master) {
  auto adopting = cluster::defaults("A", role::slave);
  adopting.has_arbiter = true;
  grid.start(adopting);
  settle();
  const auto promotion = grid.promote("M", "A");
  settle();
  EXPECT_EQ(grid.answer("M", promotion)->error().code, errc::conflict);
  EXPECT_EQ(masters(), "M");
}

TEST_F(a_promotion, is_not_undone_by_the_answer_to_a_late_acknowledgement) {
  grid.promote("M", "A");
  settle();
  grid.inject("M", peer_id{99}, appended{});
  EXPECT_TRUE(grid.sent_to_unknown_peers.empty());
}

TEST_F(a_promotion, at_a_slave_is_refused_while_its_master_is_running) {
  const auto promotion = grid.promote("A", "A");
  settle();
  ASSERT_FALSE(*grid.answer("A", promotion));
  EXPECT_EQ(grid.answer("A", promotion)->error().code, errc::not_master);
  EXPECT_EQ(masters(), "M");
}

TEST_F(a_promotion, does_not_blame_the_successor_if_the_masters_disk_hangs_and_then_fails) {
  for (const auto* slave : {"A", "B"}) grid.cut("M", slave);
  grid.faults.commit_time_max = std::chrono::milliseconds{1};
  grid.at("M").disk.commit_error = error{errc::io_error, "the disk has failed"};
  grid.propose("M", "a=1");
  const auto promotion = grid.promote("M", "A");
  grid.pause("M");
  settle();  // the time limit of the switchover passes
  grid.resume("M");
  settle();
  ASSERT_TRUE(grid.is("M", phase::failed));
  EXPECT_EQ(grid.answer("M", promotion)->error().code, errc::outcome_unknown);
}

struct a_handover : a_promotion, ::testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(after_half_milliseconds, a_handover, ::testing::Range(0, 16));

TEST_P(a_handover, that_a_power_cut_interrupts_makes_no_two_masters_and_can_be_repeated) {
  grid.promote("M", "A");
  grid.run(std::chrono::microseconds{500} * GetParam());
  grid.cut("M", "A");
  for (const auto* name : {"M", "A", "B"}) grid.crash(name);
  launch("M");
  launch("A");
  EXPECT_LE(masters().size(), 1U);
  grid.heal_all();
  settle();
  grid.promote(masters().empty() ? "A" : masters(), "A");
  settle();
  EXPECT_EQ(masters(), "A");
  EXPECT_TRUE(grid.is("M", phase::active));
}

/// A replica that has bootstrapped a grid, and reaches only its arbiter.
struct a_sole_holder : ::testing::Test {
  a_sole_holder() {
    auto settings = cluster::defaults(name, role::slave);
    settings.has_arbiter = true;
    self = replica::make(settings, {}, machine, random, now).value();
    settle();
  }
  void settle() {
    for (const instant end = now + std::chrono::seconds{30}; now < end; now += std::chrono::milliseconds{50}) {
      self->handle_tick(now);
      for (ready effects = self->poll_ready(now); !effects.empty(); effects = self->poll_ready(now)) {
        if (effects.persist) self->handle_committed({}, /*digest=*/std::nullopt, now);
        if (effects.arbiter_call) self->handle_arbiter_answer(answer(*effects.arbiter_call), now);
      }
    }
  }
  result<arbiter::record> answer(const arbiter::request& call) {
    if (!call.replacement) return stored;
    if (call.replacement->version != stored.version || !admits_write()) return fail(errc::conflict, "outbid");
    put(call.replacement->value);
    return stored;
  }
  void put(const std::string& value) { stored = {std::to_string(++writes), value}; }
  [[nodiscard]] grid_record record() const { return parse_grid_record(stored.value).value(); }
  /// Master "a" has taken over, and has died together with its slave "c".
  void depose() {
    auto next = record();
    next.term = term::begun_by(lineage::term_origin::failover, next.term.number + 1, random);
    next.slaves = {next.holder, {"c", uuid::random(random)}};
    next.holder = {"a", uuid::random(random)};
    put(to_text(next));
  }

  std::string name{"the-founder-of-the-grid"};
  prng random{1};
  instant now{std::chrono::seconds{1}};
  key_value_machine machine;
  std::unique_ptr<replica> self;
  arbiter::record stored;
  int writes{0};
  std::function<bool()> admits_write{[] { return true; }};
};

TEST_F(a_sole_holder, unlists_the_slaves_of_its_predecessor_that_do_not_arrive) {
  depose();
  settle();
  EXPECT_TRUE(self->basic_status().accepts_changes);
  EXPECT_EQ(record().term.number, 3U);
  EXPECT_TRUE(record().slaves.empty());
}

TEST_F(a_sole_holder, keeps_its_role_and_term_when_the_record_is_deleted_and_writes_it_anew) {
  const auto before = record();
  stored = {};
  settle();
  ASSERT_TRUE(self->basic_status().accepts_changes);
  EXPECT_EQ(record().term, before.term);
}

TEST_F(a_sole_holder, does_not_count_as_catching_up_while_it_repeats_a_claim) {
  depose();
  int attempts = 0;
  admits_write = [&] {
    EXPECT_FALSE(self->basic_status().is_catching_up_after_start);
    return ++attempts > 1;
  };
  settle();
  EXPECT_EQ(record().holder.name, name);
}

}  // namespace
}  // namespace muster::grid::replication::testing
