#include "muster/grid/deployment/tracker_fixture.test.hpp"

namespace muster::grid::deployment::tests {
namespace {

using reported_state = tracker_fixture;

TEST_F(reported_state, shows_an_adapter_whether_its_node_reports_it_before_or_after_it_is_deployed) {
  const auto node = connect("n", {active("a")});
  EXPECT_TRUE(last_grid_state.activity.adapters.empty());
  deploy(application_with({{"a"}, {"b"}}));
  const auto earlier_state = last_grid_state;
  send_from(node, wire::report{{active("b")}});
  EXPECT_EQ(last_grid_state.activity.adapters.size(), 2U);
  EXPECT_EQ(earlier_state.activity.adapters.size(), 1U);
  disconnect(node);
  EXPECT_TRUE(last_grid_state.activity.adapters.empty());
  EXPECT_TRUE(last_grid_state.servers.empty());
}

TEST_F(reported_state, lets_no_node_set_or_remove_the_adapters_of_another) {
  deploy(application_with({{"a"}, {.adapter = "b", .node = "m"}}));
  auto server_b_with_adapter_a = active("a");
  server_b_with_adapter_a.id = "b";
  const auto other_node = connect("m", {active("a"), server_b_with_adapter_a});
  EXPECT_TRUE(last_grid_state.activity.adapters.empty());
  connect("n", {active("a")});
  disconnect(other_node);
  EXPECT_NE(last_grid_state.activity.adapters.find("a"), nullptr);
  EXPECT_NE(last_grid_state.servers.find("a"), nullptr);
}

TEST_F(reported_state, hides_the_adapters_of_a_disabled_server_and_forgets_a_destroyed_one) {
  deploy(application_with({{"a"}}));
  auto status = active("a");
  status.is_enabled = false;
  const auto node = connect("n", {status});
  EXPECT_TRUE(last_grid_state.activity.adapters.empty());
  EXPECT_EQ(last_grid_state.activity.disabled_servers, 1U);
  status.state = wire::server_state::destroyed;
  send_from(node, wire::report{{status}});
  EXPECT_TRUE(last_grid_state.servers.empty());
  EXPECT_EQ(last_grid_state.activity.disabled_servers, 0U);
}

TEST_F(reported_state, divides_the_load_by_the_processors_unless_the_application_has_a_load_factor) {
  auto application = application_with({{"a"}});
  deploy(application);
  // The node has 4 processors. Its pong carries the load averages of 1, 5 and 15 minutes, which `sample` indexes.
  send_from(connect("n", {active("a")}), wire::pong{{8, std::numeric_limits<float>::quiet_NaN(), 0}});
  const auto adapter = replica.catalog.find_deployed_adapter("a")->entry;
  EXPECT_EQ(last_grid_state.activity.load_of(adapter, /*sample=*/0), 2.0F);
  EXPECT_EQ(last_grid_state.activity.load_of(adapter, /*sample=*/1), locator::assumed_load);
  application.nodes["n"].loadFactor = "0.5";
  deploy(application);
  EXPECT_EQ(last_grid_state.activity.load_of(adapter, /*sample=*/0), 4.0F);
}

TEST_F(reported_state, of_a_server_is_not_rebuilt_when_another_application_changes) {
  deploy(application_with({{"a"}}));
  connect("n", {active("a"), active("b")});
  const auto before = last_grid_state;
  const auto other = std::make_shared<IceGrid::ApplicationDescriptor>(application_with({{"b"}}));
  other->name = "other";
  std::vector<catalog::row> rows;
  ASSERT_TRUE(catalog::replay(replica.catalog, catalog::add_application{"other", {}, other}, /*serial=*/2, rows));
  publish();
  EXPECT_NE(last_grid_state.activity.adapters.find("b"), nullptr);
  EXPECT_TRUE(last_grid_state.leaving_servers.empty());
  EXPECT_EQ(last_grid_state.activity.servers.find("a"), before.activity.servers.find("a"));
  EXPECT_EQ(last_grid_state.activity.adapters.find("a"), before.activity.adapters.find("a"));
}

TEST_F(reported_state, loses_the_adapter_of_a_server_that_has_moved_to_another_node) {
  deploy(application_with({{"a"}}));
  connect("n", {active("a")});
  deploy(application_with({{.adapter = "a", .node = "m"}}));
  EXPECT_TRUE(last_grid_state.activity.adapters.empty());
  EXPECT_TRUE(last_grid_state.servers.empty());
  EXPECT_NE(last_grid_state.leaving_servers.find("a"), nullptr);
}

TEST_F(reported_state, counts_the_servers_of_each_node_as_they_move_and_stop) {
  const auto tally_of = [&](const char* node) {
    return std::pair{last_grid_state.tally_of(node).deployed, last_grid_state.tally_of(node).running};
  };
  deploy(application_with({{"a"}, {"b"}}));
  const auto n = connect("n", {active("a"), inactive("b"), active("stray")});
  EXPECT_EQ(tally_of("n"), std::pair(2, 2));
  const auto m = connect("m", {active("stray")});
  deploy(application_with({{.adapter = "a", .node = "m"}, {"b"}}));
  EXPECT_EQ(tally_of("n"), std::pair(1, 1));
  EXPECT_EQ(tally_of("m"), std::pair(1, 1));
  send_from(n, wire::report{{inactive("a")}});
  EXPECT_EQ(tally_of("n"), std::pair(1, 0));
  disconnect(n);
  disconnect(m);
  deploy(application_with({}));
  EXPECT_TRUE(last_grid_state.tallies.empty());
}

TEST_F(reported_state, changes_only_the_log_mark_of_the_server_that_its_own_node_names) {
  deploy(application_with({{"a"}, {"b"}}));
  const auto node = connect("n", {active("a"), active("b")});
  const auto before = last_grid_state;
  send_from(connect("m"), wire::log_notice{"a"});
  pass(5s);
  EXPECT_EQ(last_grid_state.log_index, before.log_index);
  send_from(node, wire::log_notice{"a"});
  EXPECT_NE(last_grid_state.log_index, before.log_index);
  EXPECT_NE(*last_grid_state.log_marks.get("a"), *before.log_marks.get("a"));
  EXPECT_EQ(*last_grid_state.log_marks.get("b"), *before.log_marks.get("b"));
}

TEST_F(reported_state, has_no_log_mark_for_a_node_that_sends_no_notices) {
  deploy(application_with({{"a"}}));
  send_from(++last_link, wire::hello{.newest_version = 9, .facts = {.name = "n"}});
  send_from(last_link, wire::report{{active("a")}});
  EXPECT_EQ(*last_grid_state.log_marks.get("a"), 0);
}

}  // namespace
}  // namespace muster::grid::deployment::tests
