// Tests whether a master may start while another master runs. Both have the name "Master". Each promotion to master
// begins a *term* with a higher number, so a successor has a higher term than its predecessor.
#include "muster/grid/replication/checks/history_checks.hpp"

#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

self_description a_master() {
  self_description out;
  out.name = "Master";
  out.role = role::master;
  out.history.database = uuid{{1}};
  out.history.terms.begin({1, uuid{{2}}}, /*first=*/serial{1});
  return out;
}

TEST(history_checks, refuse_to_start_a_master_while_its_successor_runs_and_say_why) {
  self_description self = a_master();
  self_description successor = self;
  successor.phase = phase::serving;
  successor.history.terms.begin({2, uuid{{3}}}, /*first=*/serial{1});
  durable_meta meta{self.history, role::master, {}};
  const auto verdict = check_start(self, meta, {successor}, cluster::defaults("Master", role::master));
  ASSERT_TRUE(verdict.refused);
  EXPECT_NE(verdict.refused->find("another master has taken over"), std::string::npos) << *verdict.refused;
  EXPECT_NE(verdict.refused->find("--force"), std::string::npos) << *verdict.refused;
}

TEST(history_checks, let_a_master_start_while_its_predecessor_runs) {
  self_description self = a_master();
  self_description predecessor = self;
  self.history.terms.begin({2, uuid{{3}}}, /*first=*/serial{1});
  const durable_meta meta{self.history, role::master, {}};
  auto options = cluster::defaults("Master", role::master);
  for (const auto old_phase : {phase::stepped_down, phase::serving}) {
    predecessor.phase = old_phase;
    options.force = false;
    EXPECT_EQ(check_start(self, meta, {predecessor}, options).refused.value_or("not refused"), "not refused");
    options.force = true;
    EXPECT_EQ(check_start(self, meta, {predecessor}, options).new_term_number, 3U);
  }
}

TEST(history_checks, for_a_forced_start_beside_a_master_of_the_same_name_allows_only_read_only_mode) {
  self_description self = a_master();
  self_description running_master = self;
  running_master.phase = phase::serving;
  auto options = cluster::defaults("Master", role::master);
  options.force = true;
  const durable_meta meta{self.history, role::master, {}};
  EXPECT_TRUE(check_start(self, meta, {running_master}, options).refused);
  options.read_only = true;
  EXPECT_FALSE(check_start(self, meta, {running_master}, options).refused);
}

}  // namespace
}  // namespace muster::grid::replication::testing
