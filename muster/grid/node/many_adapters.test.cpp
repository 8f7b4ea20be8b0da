#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace protocol;

/// A manually started server that has registered 500 of its 1,000 adapters.
struct starting_server_with_many_adapters : testing::Test {
  starting_server_with_many_adapters() {
    auto plan = test_plan(catalog::descriptor::activation_mode::manual);
    plan.adapters.clear();
    for (int number = 0; number < 1000; ++number) plan.adapters.push_back({std::to_string(number), "A"});
    node.assign(std::move(plan));
    node.ask(start_server{"s"});
    node.ask(register_process{"s", proxy_at(100)});
    register_adapters(0, 500);
  }

  void register_adapters(int first, int end) {
    for (int number = first; number < end; ++number) {
      node.ask(register_adapter{"s", std::to_string(number), proxy_at(101)});
    }
  }

  test_node node;
};

TEST_F(starting_server_with_many_adapters, is_not_reported_again_for_each_adapter) {
  register_adapters(500, 1000);
  EXPECT_LT(node.sent<report>(node.link).size(), 50U);
  EXPECT_EQ(node.reported().state, server_state::active);
  EXPECT_EQ(node.reported().adapters.size(), 1000U);
  EXPECT_FALSE(node.reported().starts_on_demand);
}

TEST_F(starting_server_with_many_adapters, is_reported_in_full_soon_after_it_pauses) {
  node.advance_time(std::chrono::milliseconds{500});
  EXPECT_EQ(node.reported().adapters.size(), 500U);
}

TEST_F(starting_server_with_many_adapters, is_reported_at_once_when_a_client_locates_an_adapter) {
  ASSERT_LT(node.reported().adapters.size(), 500U);
  EXPECT_TRUE(node.reported().starts_on_demand);  // this makes a replica ask
  EXPECT_EQ(node.outcome(node.ask(activate_adapter{"s", "499"})), "done");
  EXPECT_EQ(node.reported().adapters.size(), 500U);
}

TEST_F(starting_server_with_many_adapters, is_not_located_at_the_old_endpoints_of_an_adapter) {
  node.ask(register_adapter{"s", "0", proxy_at(102)});
  EXPECT_EQ(node.reported().adapters.at(0).proxy, proxy_at(102));
}

TEST_F(starting_server_with_many_adapters, lets_no_client_wait_for_an_adapter_of_a_manual_server) {
  EXPECT_EQ(node.outcome(node.ask(activate_adapter{"s", "999"})), "done");
}

TEST_F(starting_server_with_many_adapters, gets_a_current_adoption_record_before_a_reload) {
  node.core.handle_reload(node.now);
  const auto records = node.core.poll_ready(node.now).records;
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(decode_running_server(records.front().content).value().adapters.size(), 500U);
}

}  // namespace
}  // namespace muster::grid::node
