#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/recovered_state.hpp"
#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using namespace protocol;

const uuid first_database{{1}};
const uuid second_database{{2}};

replica_status master_of(const uuid& database, std::vector<replica_address> active) {
  return {.is_master = true, .log_position = {.database = database}, .replicas = std::move(active)};
}

/// The master "a" and the slave "b", on one host.
known_grid grid_of_two() {
  return {.database = first_database,
          .configured = {"h:11"},
          .replicas = {{{"a", proxy_at(1)}, proxy_at(11)}, {{"b", proxy_at(2)}, proxy_at(12)}}};
}

/// A node that starts with `grid_of_two` on its disk.
struct restarted_node : test_node {
  restarted_node() : test_node{{.grid = grid_of_two(), .locator_addresses = {"h:11"}}} {}

  link_id meet(const std::string& name, std::uint8_t port, const replica_status& status) {
    return connect(port, status, /*session_timeout=*/{}, found_by::configuration, name);
  }
};

TEST(a_nodes_grid, is_stored_with_the_replicas_that_the_master_remembers) {
  test_node node{{.locator_addresses = {"h:11"}}};
  node.connect(/*port=*/1, master_of(first_database, {{"a", proxy_at(1)}}));
  node.receive(member_list{grid_of_two().replicas});
  EXPECT_EQ(node.stored_grid, grid_of_two());
}

TEST(a_nodes_grid, is_stored_once_the_disk_has_room_again) {
  test_node node;
  node.failing_step = "store grid";
  node.connect(/*port=*/1, master_of(first_database, {{"a", proxy_at(1)}}));
  node.advance_time(60s);
  EXPECT_EQ(std::ranges::count(node.events, "grid_not_stored"), 1);
  node.failing_step.clear();
  node.advance_time(60s);
  EXPECT_EQ(node.stored_grid.value().database, first_database);
}

TEST(a_nodes_grid, is_not_lost_if_the_node_stops_before_it_retries_the_write) {
  test_node node;
  node.failing_step = "store grid";
  node.connect(/*port=*/1, master_of(first_database, {{"a", proxy_at(1)}}));
  ASSERT_FALSE(node.stored_grid);
  node.failing_step.clear();
  node.core.handle_stop(node.now);
  node.turn();
  EXPECT_EQ(node.stored_grid.value().database, first_database);
}

TEST(a_nodes_grid, is_kept_if_an_emptied_master_starts_before_the_slave) {
  restarted_node node;
  const auto emptied = node.meet("a", /*port=*/1, master_of(second_database, {{"a", proxy_at(1)}}));
  EXPECT_FALSE(node.subscribes_to(emptied));
  EXPECT_THAT(node.sent<problem_report>(emptied).at(0).text, testing::HasSubstr("--initdb-from-replica b"));
  EXPECT_FALSE(node.stored_grid);
}

TEST(a_nodes_grid, hears_of_a_foreign_replica_until_that_has_its_database_again) {
  restarted_node node;
  const auto slave = node.meet("b", /*port=*/2, {.log_position = {.database = first_database}});
  node.meet("a", /*port=*/1, master_of(second_database, {{"a", proxy_at(1)}}));
  EXPECT_THAT(node.sent<problem_report>(slave).back().text, testing::HasSubstr("muster nodes leave"));
  node.meet("a", /*port=*/3, master_of(first_database, {{"a", proxy_at(3)}}));
  EXPECT_EQ(node.sent<problem_report>(slave).back().text, "");
}

TEST(a_nodes_grid, changes_when_every_replica_has_another_database) {
  restarted_node node;
  const auto master = node.meet("a", /*port=*/3, master_of(second_database, {{"b", proxy_at(4)}}));
  EXPECT_TRUE(node.subscribes_to(master));
  EXPECT_EQ(node.stored_grid.value().database, second_database);
  EXPECT_EQ(node.stored_grid.value().replicas, (std::vector<member>{{{"b", proxy_at(4)}}}));
}

TEST(a_nodes_grid, changes_also_if_the_replicas_of_the_other_database_do_not_list_each_other) {
  restarted_node node;
  const auto slave =
      node.connect(/*port=*/2, {.log_position = {.database = second_database}, .replicas = {{"b", proxy_at(2)}}},
                   /*session_timeout=*/{}, found_by::referral, "b");
  EXPECT_FALSE(node.subscribes_to(slave));
  EXPECT_TRUE(node.subscribes_to(node.meet("a", /*port=*/1, master_of(second_database, {{"a", proxy_at(1)}}))));
}

TEST(a_nodes_grid, changes_if_its_configuration_leads_to_replicas_of_the_same_names_on_new_hosts) {
  restarted_node node;
  const auto rebuilt = master_of(second_database, {{"a", proxy_at(3, 'n')}, {"b", proxy_at(4, 'n')}});
  const auto master = node.meet("a", /*port=*/3, rebuilt);
  EXPECT_FALSE(node.subscribes_to(master)) << "the old 'b' may still have the data";
  node.meet("b", /*port=*/4, {.log_position = {.database = second_database}, .replicas = rebuilt.replicas});
  EXPECT_EQ(node.stored_grid.value().database, second_database);
}

TEST(a_nodes_grid, is_not_left_for_a_foreign_replica_that_only_shares_the_address_of_a_docker_bridge) {
  const auto with_bridge = [](std::uint8_t host) {
    const auto real = proxy_at(2, host);
    const auto bridge = proxy_at(2, 'd');
    return catalog::encoded_proxy::merge_endpoints(real.view(), std::vector{real.view(), bridge.view()});
  };
  auto grid = grid_of_two();
  grid.replicas.back().address.internal = with_bridge('h');
  test_node node{{.grid = grid, .locator_addresses = {"h:11"}}};
  const auto foreign_replica = node.connect(/*port=*/3, master_of(second_database, {{"b", with_bridge('s')}}),
                                            /*session_timeout=*/{}, found_by::configuration, "a");
  EXPECT_FALSE(node.subscribes_to(foreign_replica));
}

TEST(a_nodes_grid, does_not_wait_for_a_replica_that_was_forgotten) {
  restarted_node node;
  const auto before = node.meet("a", /*port=*/1, master_of(first_database, {{"a", proxy_at(1)}}));
  node.receive(member_list{{grid_of_two().replicas.front()}});
  node.core.handle_closed(before, "wiped", node.now);
  EXPECT_TRUE(node.subscribes_to(node.meet("a", /*port=*/3, master_of(second_database, {{"a", proxy_at(3)}}))));
}

TEST(a_nodes_grid, is_left_only_for_a_locator_that_names_none_of_its_replicas) {
  const auto leaves_for = [](const std::vector<std::string>& configured) {
    return recall(encode_known_grid(grid_of_two()), fail(errc::not_found, "no plans"), configured)
        ->former_grid.has_value();
  };
  EXPECT_FALSE(leaves_for({"h:11"}));
  EXPECT_FALSE(leaves_for({"new:4061", "h:12"}));
  EXPECT_FALSE(leaves_for(/*configured=*/{}));
  EXPECT_TRUE(leaves_for({"new:4061"}));
}

}  // namespace
}  // namespace muster::grid::node
