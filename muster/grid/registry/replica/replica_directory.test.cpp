#include "muster/grid/registry/replica/replica_directory.test.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/services/problems/promises.hpp"

namespace muster::grid::registry {
namespace {

using services::problems::replica_presence;
using testing::HasSubstr;

struct a_replica_directory : testing::Test {
  std::vector<event> activate(std::vector<replication::replica_info> replicas) {
    const replication::replica_set serving{.master_first = true, .replicas = std::move(replicas)};
    return directory.update_active(&serving, /*is_master=*/true);
  }

  replica_directory directory{report_of("a")};
  published_state state = state_of_master();
};

TEST_F(a_replica_directory, takes_the_replica_that_last_reported_slaves_for_the_last_master) {
  auto promoted = report_of("b");
  promoted.slaves = {{"a", ""}};
  directory.set_known({info_of(report_of("Master")), info_of(promoted), info_of(report_of("c"))});
  directory.guess_last_master(/*was_slave=*/false);
  EXPECT_EQ(directory.last_master_name(), "Master");
  directory.guess_last_master(/*was_slave=*/true);
  directory.set_master(/*name=*/"");
  EXPECT_EQ(directory.last_master_name(), "b");
}

TEST_F(a_replica_directory, requires_tokens_until_the_replica_that_does_is_retired_or_drops_the_option) {
  auto strict = report_of("b");
  strict.requires_token = true;
  auto master = report_of("m");
  master.slaves = {{"a", ""}, {"b", ""}};
  directory.set_master("m");
  EXPECT_FALSE(directory.requires_token());
  directory.set_known({info_of(master), info_of(strict)});
  EXPECT_TRUE(directory.requires_token());

  master.slaves.erase("b");
  directory.set_known({info_of(master), info_of(strict)});
  EXPECT_FALSE(directory.requires_token());

  activate({info_of(master), info_of(strict)});
  EXPECT_TRUE(directory.requires_token());
  activate({info_of(master), info_of(report_of("b"))});
  EXPECT_FALSE(directory.requires_token());
}

TEST_F(a_replica_directory, blocks_a_feature_while_an_old_replica_is_missing) {
  directory.set_known({info_of(report_of("old", "0.9.0"))});
  EXPECT_TRUE(directory.check_all_run({0, 9}, state));
  EXPECT_THAT(directory.check_all_run({0, 10}, state).error().message, HasSubstr("upgrade replica 'old'"));
  directory.set_known({});
  EXPECT_TRUE(directory.check_all_run({0, 10}, state));
}

TEST_F(a_replica_directory, blocks_a_feature_while_an_old_node_is_connected) {
  state.nodes.nodes.set(catalog::ref<deployment::active_node>{
      new deployment::active_node{{.name = "n"}, /*in_address=*/"", /*in_load=*/{}, {.daemon = {.version = "0.9.0"}}}});
  EXPECT_TRUE(directory.check_all_run({0, 9}, state));
  EXPECT_THAT(directory.check_all_run({0, 10}, state).error().message, HasSubstr("upgrade node 'n'"));
}

TEST_F(a_replica_directory, leaves_out_an_unreadable_report_and_counts_its_replica_as_old) {
  const replication::replica_info unreadable{"b", {0}};
  directory.set_known({unreadable});
  EXPECT_EQ(activate({info_of(report_of("a")), unreadable}).size(), 1U);
  EXPECT_EQ(directory.active()->find("b"), nullptr);
  EXPECT_EQ(directory.members()->size(), 1U);
  EXPECT_FALSE(directory.check_all_run(oldest_peer, state));
}

TEST_F(a_replica_directory, prefers_its_own_report_to_the_masters_copy) {
  activate({info_of(report_of("a", "0.8.0"))});
  EXPECT_EQ(directory.active()->find("a")->condition.version, "0.9.0");
}

TEST_F(a_replica_directory, tells_a_slave_that_catches_up_from_a_missing_one) {
  directory.set_known({info_of(report_of("b")), info_of(report_of("c"))});
  const auto views = directory.active_views(state, {.connected_slaves = {"b"}});
  EXPECT_EQ(views.at(1).presence, replica_presence::behind);
  EXPECT_EQ(views.at(2).presence, replica_presence::missing);
}

TEST_F(a_replica_directory, names_the_address_and_the_callers_of_an_unreachable_replica) {
  auto caller = report_of("b");
  caller.unreachable = {{"c", "10.0.0.3:4063"}, {"gone", "10.0.0.4:4063"}};
  activate({info_of(report_of("a")), info_of(caller), info_of(report_of("c"))});
  const auto views = directory.examined_views(state, /*local=*/{});
  ASSERT_EQ(views.size(), 3U);
  EXPECT_THAT(judge_promises(views.back(), views, /*grid=*/{}).at(0).summary,
              HasSubstr("at 10.0.0.3:4063 by replica 'b'"));
}

TEST_F(a_replica_directory, does_not_rank_a_slave_as_low_as_one_that_no_replica_can_call) {
  auto master = report_of("a");
  auto healthy = report_of("b");
  auto walled = report_of("c");
  master.unreachable = healthy.unreachable = {{"c", "10.0.0.3:4063"}};
  walled.unreachable = {{"b", "10.0.0.2:4063"}};
  directory.set_own(master);
  activate({info_of(master), info_of(healthy), info_of(walled)});
  EXPECT_EQ(directory.active()->last_choices(), std::set<std::string>{"c"});
}

}  // namespace
}  // namespace muster::grid::registry
