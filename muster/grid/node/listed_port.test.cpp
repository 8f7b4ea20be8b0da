// How a node tests whether a program answers at the address at which its service is listed.

#include <gtest/gtest.h>

#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;

catalog::descriptor::server_plan web_plan(std::vector<catalog::descriptor::property> properties = {}) {
  properties.insert(properties.end(),
                    {{"Muster.Ice", "0"}, {"Muster.Service.Name", "web"}, {"Muster.Service.Port", "80"}});
  return {.id = "s",
          .executable = "web",
          .activation = catalog::descriptor::activation_mode::always,
          .registers_process = false,
          .communicators = {{"", std::move(properties)}}};
}

std::string found_on_loopback() { return protocol::unreachable_text("10.0.0.1:80", "::1", /*is_loopback=*/true); }

TEST(listed_port, a_program_on_loopback_is_reported_but_never_restarted) {
  test_node node{{.bound_address = "10.0.0.1"}};
  node.assign(web_plan({{"Muster.Check", "tcp:81"}, {"Muster.Check.Restart", "1"}}));
  node.advance_time(0s);
  for (int checks = 0; checks < 20; ++checks) {
    ASSERT_EQ(std::get<check_port>(node.calls.back().content).bound_address, "10.0.0.1");
    node.finish_call({}, found_on_loopback());
    node.advance_time(5s);
  }
  EXPECT_EQ(protocol::listening_address_in(node.reported().warning.text + "; more (text)"), "::1");
  EXPECT_EQ(node.reported().condition.check_failure, "");
  EXPECT_EQ(node.reported().condition.starts, 1U);

  node.finish_call();
  EXPECT_EQ(node.reported().warning.text, "");
  node.advance_time(5s);
  EXPECT_FALSE(std::get<check_port>(node.calls.back().content).wants_warning);
}

TEST(listed_port, a_program_without_a_check_is_tested_until_its_port_answers) {
  test_node node;
  node.assign(web_plan());
  node.advance_time(1s);
  EXPECT_EQ(node.take_steps(), "install spawn");
  node.core.handle_seen_address("10.0.0.1", node.now);
  node.turn();
  ASSERT_EQ(node.take_steps(), "check");
  node.finish_call({}, protocol::unreachable_text("10.0.0.1:80", /*found_at=*/"", /*is_loopback=*/false));
  EXPECT_EQ(node.reported().warning.text, "");
  node.advance_time(1s);
  node.finish_call({}, found_on_loopback());
  EXPECT_EQ(node.reported().warning.text, found_on_loopback());
  node.advance_time(5s);
  node.finish_call();
  EXPECT_EQ(node.reported().warning.text, "");
  node.advance_time(1h);
  EXPECT_EQ(node.take_steps(), "check check");
}

TEST(listed_port, a_program_whose_check_is_turned_off_is_not_tested) {
  test_node node{{.bound_address = "10.0.0.1"}};
  node.assign(web_plan({{"Muster.Check.Implied", "0"}}));
  node.advance_time(1h);
  EXPECT_EQ(node.take_steps(), "install spawn");
}

}  // namespace
}  // namespace muster::grid::node
