#include <gmock/gmock.h>

#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

TEST(a_refused_start, does_not_cut_its_cause_at_a_full_stop_in_a_replicas_name) {
  self_description self;
  self.name = "Paris";
  self.role = role::master;
  self.history.database = uuid{{1}};
  self.history.terms.begin({1, uuid{{2}}}, /*first=*/serial{1});
  self_description other = self;
  other.name = "St. Louis";
  other.phase = phase::serving;
  const std::vector<self_description> others{other};
  const durable_meta meta{self.history, role::slave, {}};

  const auto verdict = check_start(self, meta, others, cluster::defaults(self.name, role::master));

  ASSERT_THAT(verdict.cause, ::testing::StartsWith("'St. Louis' is running as the master"));
  EXPECT_EQ(verdict.refused.value_or(""), verdict.cause + ". Stop it first");
  EXPECT_EQ(verdict.cause_for_promotion(/*is_forced=*/false), verdict.cause);
}

}  // namespace
}  // namespace muster::grid::replication::testing
