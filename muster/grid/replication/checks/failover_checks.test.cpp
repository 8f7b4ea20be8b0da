#include "muster/grid/replication/checks/failover_checks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/lineage/comparison.hpp"

namespace muster::grid::replication {
namespace {

/// Replica `b` has followed `a` up to change 5, and the record lists both.
struct a_candidate : ::testing::Test {
  a_candidate() {
    self.name = "b";
    self.disk = meta.disk = uuid::random(random);
    self.history.database = uuid::random(random);
    self.history.terms.begin({3, uuid::random(random)}, serial{1});
    self.history.last = serial{5};
    furthest = self.history;
    record = grid_record{
        self.history.database, self.history.terms.current(), {"a", uuid::random(random)}, {{"b", self.disk}}};
  }

  /// The new term and its list, "waits", or the blocker.
  std::string verdict(election_reason source = election_reason::none) {
    const auto claimed = check_claim({self, meta, record, others, furthest, source, is_expired}, random);
    if (!claimed) return claimed.error().message;
    return *claimed ? fmt::format("{} {}", (*claimed)->record.term.number, fmt::join((*claimed)->record.names(), " "))
                    : "waits";
  }

  prng random{1};
  self_description self;
  durable_meta meta;
  history furthest;
  std::optional<grid_record> record;
  std::optional<std::vector<self_description>> others{std::in_place};
  bool is_expired{true};
};

TEST_F(a_candidate, claims_only_an_expired_record_and_keeps_its_list) {
  EXPECT_EQ(verdict(), "4 b a");
  is_expired = false;
  EXPECT_EQ(verdict(), "waits");
}

TEST_F(a_candidate, on_a_copy_with_its_own_arbiter_does_not_depose_the_real_master_after_a_restart) {
  const history original = self.history;
  self.history.terms.begin(term::begun_by(lineage::term_origin::copy, 4, random), serial{6});
  furthest = self.history;
  record->term = self.history.terms.current();
  const auto is_successor_after_claim = [&] {
    history claimed = self.history;
    claimed.terms.begin(
        check_claim({self, meta, record, others, furthest, {}, is_expired}, random).value().value().record.term,
        serial{6});
    return lineage::compare(original, claimed).is_successor();
  };
  EXPECT_TRUE(is_successor_after_claim()) << "a restored grid with slaves fails over as any other";
  record->holder = record->slaves.front();
  record->slaves.clear();
  EXPECT_FALSE(is_successor_after_claim());
}

TEST_F(a_candidate, does_not_resume_paused_failover_by_a_forced_promotion) {
  self.disk = uuid::random(random);
  record->is_paused = true;
  const auto claimed = check_claim({self, meta, record, others, furthest, election_reason::forced}, random);
  EXPECT_TRUE(claimed.value().value().record.is_paused);
}

TEST_F(a_candidate, without_the_required_slaves_does_not_replace_a_working_master_unless_forced) {
  candidacy slave{self, meta, record, others, furthest, election_reason::promotion};
  slave.active_slaves_min = 1;
  EXPECT_THAT(check_claim(slave, random).error().message, ::testing::HasSubstr("MinActiveSlaves"));
  slave.reason = election_reason::forced;
  EXPECT_TRUE(check_claim(slave, random).value());
}

TEST_F(a_candidate, does_not_depose_the_winner_of_a_simultaneous_promotion_unless_that_is_gone) {
  is_expired = false;
  record->term = {4, uuid::random(random)};
  EXPECT_EQ(verdict(election_reason::promotion), "5 b a");
  auto& winner = others->emplace_back();
  winner.name = "a";
  winner.disk = record->holder.disk;
  EXPECT_EQ(verdict(election_reason::promotion), "'a' is being promoted; try again when that promotion has finished");
  others.reset();
  EXPECT_EQ(verdict(election_reason::promotion), "waits");
}

TEST_F(a_candidate, with_another_disk_needs_force) {
  self.disk = uuid::random(random);
  EXPECT_THAT(verdict(election_reason::promotion), ::testing::HasSubstr("--force"));
  EXPECT_EQ(verdict(election_reason::forced), "4 b");
}

TEST_F(a_candidate, from_a_snapshot_of_its_disk_does_not_claim_even_as_the_holder) {
  record->acknowledged = serial{5};
  EXPECT_EQ(verdict(), "4 b a");
  record->acknowledged = serial{6};
  EXPECT_THAT(verdict(), ::testing::HasSubstr("--force"));
  std::swap(record->holder, record->slaves.front());
  EXPECT_THAT(verdict(), ::testing::HasSubstr("--force"));
}

TEST_F(a_candidate, does_not_outbid_a_master_that_was_promoted_without_the_arbiter) {
  std::swap(record->holder, record->slaves.front());
  furthest.terms.begin({4, uuid::random(random)}, serial{6});
  EXPECT_THAT(verdict(), ::testing::HasSubstr("older than the data"));
  EXPECT_EQ(verdict(election_reason::forced), "5 b");
}

TEST_F(a_candidate, does_not_drop_changes_that_were_acknowledged_without_the_arbiter) {
  furthest.last = furthest.acknowledged = serial{6};
  auto& other = others->emplace_back();
  other.name = "c";
  other.history = furthest;
  EXPECT_THAT(verdict(), ::testing::HasSubstr("promote that replica instead"));
  EXPECT_THAT(verdict(election_reason::promotion), ::testing::HasSubstr("'c' holds acknowledged changes"));
}

TEST_F(a_candidate, that_was_master_adopts_an_arbiter_only_if_it_has_had_none) {
  record.reset();
  meta.last_role = role::master;
  EXPECT_THAT(verdict(), ::testing::HasSubstr("missing"));
  meta.disk = {};
  EXPECT_EQ(verdict(), "3 b");
}

TEST_F(a_candidate, on_a_copy_that_is_promoted_with_an_empty_arbiter_begins_the_term_of_a_copy) {
  record.reset();
  const auto origin = [this](election_reason reason) {
    return check_claim({self, meta, record, others, furthest, reason}, random).value().value().record.term.origin();
  };
  EXPECT_EQ(origin(election_reason::promotion), lineage::term_origin::copy);
  EXPECT_EQ(origin(election_reason::forced), lineage::term_origin::decision);
  meta.last_role = role::slave;
  EXPECT_EQ(origin(election_reason::promotion), lineage::term_origin::promotion);
}

TEST_F(a_candidate, reads_a_record_with_later_lines_but_no_damaged_one) {
  record->holder.name = "a name with spaces";
  record->acknowledged = serial{4};
  const auto written = to_text(*record);
  EXPECT_EQ(parse_grid_record(written + "later line\n"), *record);
  EXPECT_FALSE(parse_grid_record(written + "slave c\n"));
  EXPECT_FALSE(parse_grid_record(written.substr(0, written.find("holder"))));
}

TEST_F(a_candidate, acts_on_a_handover_only_in_the_term_that_it_has_followed) {
  is_expired = false;
  EXPECT_EQ(verdict(election_reason::switchover), "4 b a");
  record->term = {4, uuid::random(random)};
  EXPECT_EQ(verdict(election_reason::switchover), "waits");
}

}  // namespace
}  // namespace muster::grid::replication
