#include "muster/grid/services/problems/promises.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::grid::services::problems {
namespace {

using node::protocol::replica_port;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

/// The master "a" and the slaves "b" and "c", all with an arbiter.
struct the_promises : ::testing::Test {
  the_promises() {
    for (const char* name : {"a", "b", "c"}) {
      replicas.push_back({.name = name, .is_active = true, .settings = {{arbiter_setting, "etcd"}, {"Timeout", "5"}}});
    }
    replicas.front().is_master = true;
  }

  /// Each as "KIND: MESSAGE".
  [[nodiscard]] std::vector<std::string> broken() const {
    std::vector<std::string> out;
    for (const auto& replica : replicas) {
      for (const auto& found : judge_promises(replica, replicas, grid)) {
        out.push_back(std::string{to_string(found.kind)} + ": " + found.summary);
      }
    }
    return out;
  }

  std::vector<replica_view> replicas;
  deployment::grid_state grid;
};

TEST_F(the_promises, hold_in_a_healthy_grid_of_any_size) {
  for (; !replicas.empty(); replicas.pop_back()) EXPECT_THAT(broken(), IsEmpty());
}

TEST_F(the_promises, do_not_hold_while_a_slave_lacks_the_arbiter) {
  replicas[1].settings = {{arbiter_setting, ""}};
  EXPECT_THAT(broken(),
              ElementsAre("failover_impossible: replica 'b' has no arbiter, unlike replica 'a', so automatic "
                          "failover may not work; give all replicas the same --etcd or Muster.Registry.Arbiter"));
}

TEST_F(the_promises, do_not_hold_while_only_the_slaves_have_the_arbiter) {
  replicas[0].settings = {{arbiter_setting, ""}};
  EXPECT_THAT(broken(), ElementsAre(StartsWith("failover_impossible: replica 'a' has no arbiter")));
}

TEST_F(the_promises, are_not_broken_by_a_replica_of_0_9_0_that_reports_no_settings) {
  for (auto& replica : replicas) {
    replica.settings.clear();
    EXPECT_THAT(broken(), IsEmpty());
  }
}

TEST_F(the_promises, do_not_hold_while_a_setting_differs) {
  replicas[2].settings["Timeout"] = "60";
  EXPECT_THAT(broken(),
              ElementsAre(AllOf(StartsWith("settings_differ: replica 'c'"), HasSubstr("Timeout=60 instead of 5"))));
}

TEST_F(the_promises, do_not_hold_if_a_failover_would_leave_too_few_slaves) {
  replicas[1].active_slaves_min = 1;
  EXPECT_THAT(broken(), IsEmpty());
  replicas.pop_back();
  EXPECT_THAT(broken(), ElementsAre(StartsWith("failover_impossible: replica 'b' needs 1 active slaves")));
  for (auto& replica : replicas) replica.settings[arbiter_setting] = "";
  EXPECT_THAT(broken(), IsEmpty());
}

TEST_F(the_promises, do_not_hold_for_a_single_server_that_waits_for_a_slave) {
  replicas.resize(1);
  replicas[0].active_slaves_min = 1;
  replicas[0].refuses_changes = true;
  EXPECT_THAT(broken(), ElementsAre(AllOf(StartsWith("changes_refused"), HasSubstr("so nothing can be changed"))));
}

TEST_F(the_promises, do_not_hold_while_a_machine_cannot_call_a_port) {
  grid.unreached.put("n", {{{"b", replica_port::client}, {"inactive", replica_port::internal}}});
  replicas[0].unreachable = {{"b", "10.0.0.2:4062"}};
  EXPECT_THAT(broken(), ElementsAre(StartsWith("replica_unreachable: replica 'b' cannot be called at 10.0.0.2:4062 by "
                                               "replica 'a', or at its client port by node 'n', so the grid may not")));
}

TEST_F(the_promises, name_only_a_few_of_many_machines) {
  for (int number = 0; number < 1000; ++number)
    grid.unreached.put(std::to_string(number), {{{"c", replica_port::internal}}});
  ASSERT_THAT(broken(), ElementsAre(HasSubstr("' and more")));
  EXPECT_LT(broken().front().size(), 400U);
}

TEST_F(the_promises, do_not_call_a_missing_slave_unreachable_too) {
  replicas[1] = {.name = "b", .presence = replica_presence::missing};
  grid.unreached.put("n", {{{"b", replica_port::internal}}});
  EXPECT_THAT(broken(), ElementsAre(StartsWith("slave_missing")));
}

TEST_F(the_promises, do_not_advise_to_promote_a_slave_that_refuses_a_running_master) {
  replicas = {{.name = "b", .is_active = true, .master = master_contact::refused}};
  EXPECT_THAT(broken(), ElementsAre(AllOf(StartsWith("no_master"), HasSubstr("only if that master has stepped down"))));
}

}  // namespace
}  // namespace muster::grid::services::problems
