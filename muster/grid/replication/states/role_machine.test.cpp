#include "muster/grid/replication/states/role_machine.hpp"

#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

/// A new master that has begun to store its first term.
struct a_role_machine : ::testing::Test {
  a_role_machine() { roles.become(to::starting{.as = to::starting::cause::designation}, now); }

  void end_write(const result<void>& outcome = {}) {
    shared.effects.persist.reset();
    const auto purpose = shared.end_write(outcome, now);
    if (purpose != write_purpose::flush) roles.writer().handle_committed(purpose, outcome, now);
    roles.settle(now);
  }

  const instant now{std::chrono::seconds{1}};
  prng random{1};
  key_value_machine machine;
  shared_state shared{
      cluster::defaults("own", role::slave), {}, change_log::from_entries({}, {}).value(), machine, random};
  log_shipper shipper{shared};
  record_watch arbiter{shared};
  role_machine roles{{shared, shipper, arbiter}};
};

TEST_F(a_role_machine, leads_only_when_the_term_is_stored) {
  EXPECT_FALSE(roles.settle(now));
  EXPECT_EQ(shared.phase(), phase::storing_role);
  end_write();
  EXPECT_NE(roles.in<leading>(), nullptr);
}

TEST_F(a_role_machine, follows_again_and_fails_the_promotion_if_the_term_cannot_be_stored) {
  result<void> outcome;
  shared.operation.begin(operations::promotion{}, [&](const result<void>& given) { outcome = given; });
  end_write(fail(errc::storage_full, "no space"));
  EXPECT_NE(roles.in<following>(), nullptr);
  EXPECT_FALSE(outcome);
}

TEST_F(a_role_machine, does_not_lead_if_it_has_halted_during_the_write) {
  roles.halt({role::master, phase::storing_role}, refusal::session_unwanted, {}, now);
  end_write();
  EXPECT_NE(roles.in<halted>(), nullptr);
}

TEST_F(a_role_machine, stops_leading_at_once_but_changes_its_state_only_after_the_pending_write) {
  end_write();
  shared.begin_write(write_purpose::flush, shared.journal.begin_meta(shared.journal.meta()));
  auto successor = shared.describe_self();
  successor.name = "successor";
  successor.incarnation = uuid::random(random);
  successor.history.terms.begin(term::begun_by(lineage::term_origin::promotion, 2, random), serial{1});
  roles.active().observe(successor, now);
  EXPECT_FALSE(roles.settle(now));
  EXPECT_EQ(roles.in<leading>(), nullptr);
  EXPECT_EQ(shared.phase(), phase::stepped_down);
  end_write();
  EXPECT_EQ(shared.role(), role::slave);
}

TEST_F(a_role_machine, does_not_unlist_a_healthy_slave_when_the_master_has_restarted) {
  const listed_replica own{"own", uuid::random(random)};
  const listed_replica slave{"slave", uuid::random(random)};
  const claim resumed{{.database = {}, .term = {}, .holder = own, .slaves = {slave}}, "resumes", /*former_holder=*/own};
  EXPECT_EQ((in_sync_set{shared, shipper, resumed, now}.wanted(now)), std::vector{slave});
}

}  // namespace
}  // namespace muster::grid::replication::testing
