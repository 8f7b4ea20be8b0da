#include "apps/commands/run/program_move.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

grid_survey grid_with_copies(placed_copies copies) {
  return {.nodes = {{"a"}, {"b", "is down"}, {"c"}, {"d", "is drained"}},
          .deployed = program_application{.name = "web", .program = {.exe = "web"}, .copies = std::move(copies)}};
}

TEST(a_program_move, changes_only_the_copies_of_the_old_node) {
  const auto found = grid_with_copies({{1, "a"}, {2, "b"}, {4, "b"}, {5, "c"}});
  const auto moved = plan_move(found, "b", "c").value();
  EXPECT_EQ(moved.copies, (placed_copies{{1, "a"}, {2, "c"}, {4, "c"}, {5, "c"}}));
  EXPECT_EQ(moved.program, found.deployed.value().program);
  EXPECT_TRUE(moved.allowed_nodes.empty());
}

TEST(a_program_move, replaces_the_old_node_where_the_program_remembers_it) {
  auto found = grid_with_copies({});
  found.deployed.value().allowed_nodes = {"a", "b"};
  found.deployed.value().former_nodes = {"a", "b"};
  EXPECT_TRUE(uses_node(found.deployed.value(), "b"));
  EXPECT_THAT(plan_move(found, "b", "c").value().allowed_nodes, ElementsAre("a", "c"));
  const auto moved = plan_move(found, "b", "a").value();
  EXPECT_THAT(moved.allowed_nodes, ElementsAre("a"));
  EXPECT_THAT(moved.former_nodes, ElementsAre("a", "a"));
  EXPECT_FALSE(uses_node(moved, "b"));
}

TEST(a_program_move, needs_a_node_that_takes_copies) {
  const auto found = grid_with_copies({{1, "b"}});
  EXPECT_EQ(plan_move(found, "b", "d").error().message, "node 'd' is drained");
  EXPECT_EQ(plan_move(found, "b", "e").error().code, errc::not_found);
}

TEST(a_program_move, does_not_put_two_copies_with_a_fixed_port_on_one_node) {
  auto found = grid_with_copies({{1, "a"}, {2, "b"}});
  found.deployed.value().program.properties = {{"Muster.Service.Port", "80"}};
  EXPECT_THAT(plan_move(found, "b", "a").error().message, HasSubstr("muster run web --copies 1"));
  EXPECT_TRUE(plan_move(found, "b", "c"));
}

TEST(a_program_move, starts_the_new_copy_first_only_if_that_replaces_no_other_copy) {
  const auto changes_ids = [](placed_copies copies, bool starts_first) {
    auto found = grid_with_copies(std::move(copies));
    found.strategy.starts_first = starts_first;
    return plan_move(found, "a", "c").value().has_second_ids;
  };
  EXPECT_TRUE(changes_ids({{1, "a"}}, /*starts_first=*/true));
  EXPECT_FALSE(changes_ids({{1, "a"}}, /*starts_first=*/false));
  EXPECT_FALSE(changes_ids({{1, "a"}, {2, "c"}}, /*starts_first=*/true));
  EXPECT_FALSE(changes_ids({{1, "c"}}, /*starts_first=*/true));
}

}  // namespace
}  // namespace muster::apps
