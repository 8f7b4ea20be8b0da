#include "muster/grid/node/server/foreign_adapters.hpp"

#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;

struct a_process_started_by_hand : testing::Test {
  bool registers(const std::string& adapter, bool starts_on_demand = false) {
    return tested.add({"s", adapter, proxy_at(101)}, starts_on_demand).has_value();
  }

  test_context around;
  foreign_adapters tested{around.effects};
};

TEST_F(a_process_started_by_hand, registers_and_deregisters_its_adapters) {
  EXPECT_TRUE(registers("a"));
  EXPECT_TRUE(registers("b"));
  tested.remove("a");
  EXPECT_EQ(tested.proxies().size(), 1U);
  EXPECT_TRUE(tested.proxies().contains("b"));
}

TEST_F(a_process_started_by_hand, is_rejected_if_the_node_starts_the_server_on_demand) {
  EXPECT_FALSE(registers("a", /*starts_on_demand=*/true));
  EXPECT_TRUE(tested.proxies().empty());
}

TEST_F(a_process_started_by_hand, waits_ten_seconds_for_an_adapter_that_the_last_process_has_not_registered) {
  tested.note_exit({.server = "s", .has_failed = true}, /*was_expected=*/false);
  tested.note_arrived({"a"});
  EXPECT_TRUE(registers("a"));
  around.shared.now += 9s;
  EXPECT_FALSE(registers("b"));
  around.shared.now += 1s;
  EXPECT_TRUE(registers("b"));
}

TEST_F(a_process_started_by_hand, waits_after_a_clean_exit_only_if_the_node_had_asked_for_it) {
  tested.note_exit({.server = "s", .has_exited_with_0 = true}, /*was_expected=*/false);
  EXPECT_TRUE(registers("a"));
  tested.note_exit({.server = "s", .has_exited_with_0 = true}, /*was_expected=*/true);
  EXPECT_FALSE(registers("b"));
}

}  // namespace
}  // namespace muster::grid::node
