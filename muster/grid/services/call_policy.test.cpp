#include "muster/grid/services/call_policy.hpp"

#include <gtest/gtest.h>

namespace muster::grid::services {
namespace {

const machine first_master{"first", {*config::parse_ip_address("10.0.0.1")}};

bool calls(std::string_view target, std::string_view caller, const daemon::service_settings& settings = {},
           const machine& master = first_master) {
  return may_call(config::parse_ip_address(target).value(), origin_of(caller, first_master), master, settings)
      .has_value();
}

TEST(the_master, calls_only_the_callers_machine_by_default) {
  EXPECT_TRUE(calls("::ffff:10.0.0.2", "10.0.0.2"));
  EXPECT_TRUE(calls("10.0.0.1", "::1"));
  EXPECT_FALSE(calls("10.0.0.1", "10.0.0.2"));
  EXPECT_FALSE(calls("10.0.0.2", "127.0.0.1"));
}

TEST(the_master, calls_its_loopback_only_for_a_caller_on_its_machine) {
  const daemon::service_settings open{.check_networks = {*config::parse_ip_network("0.0.0.0/0"), config::ip_network{}}};
  for (const auto* target : {"localhost", "127.1.2.3", "::1", "0.0.0.0", "::", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(calls(target, "10.0.0.1")) << target;
    EXPECT_FALSE(calls(target, "10.0.0.2", open)) << target;
    EXPECT_FALSE(calls(target, /*caller=*/"", open)) << target;
    EXPECT_FALSE(calls(target, "127.0.0.1", open, {"second"})) << target;
  }
}

TEST(the_master, calls_exactly_the_networks_that_are_listed) {
  const daemon::service_settings listed{
      .checks_callers = false,
      .check_networks = {*config::parse_ip_network("172.16.0.0/12"), *config::parse_ip_network("::/0")}};
  EXPECT_TRUE(calls("172.31.255.255", "10.0.0.2", listed));
  EXPECT_FALSE(calls("172.32.0.0", "10.0.0.2", listed));
  EXPECT_FALSE(calls("10.0.0.2", "10.0.0.2", listed));
  for (const auto* malformed : {"10.0.0.0/33", "10.0.0/8", "10.0.0.0/", "::/129", "host"}) {
    EXPECT_FALSE(config::parse_ip_network(malformed)) << malformed;
  }
}

const catalog::check_origin on_agents_machine{.machine = "first"};
const catalog::check_origin elsewhere{};

bool agent_calls(std::string_view target, std::uint16_t port, const catalog::check_origin& origin,
                 const std::vector<std::string>& networks = {"0.0.0.0/0", "::/0"}) {
  daemon::service_settings settings;
  for (const auto& network : networks) settings.check_networks.push_back(config::parse_ip_network(network).value());
  const forbidden_targets forbidden{{"http://10.0.0.9:2379", "https://10.0.0.8"}, /*own_ports=*/{8500}};
  return agent_may_call(config::parse_ip_address(target).value(), port, origin, first_master, settings, forbidden)
      .has_value();
}

TEST(an_agents_check, never_calls_a_link_local_address) {
  for (const auto* target : {"169.254.0.1", "::ffff:169.254.0.1", "fe80::1", "fd00:ec2::1"}) {
    EXPECT_FALSE(agent_calls(target, 80, on_agents_machine)) << target;
  }
}

TEST(an_agents_check, never_calls_a_metadata_address_in_the_shared_space) {
  for (const auto* target : {"100.100.100.200", "::ffff:100.100.100.200", "100.96.0.96"}) {
    EXPECT_FALSE(agent_calls(target, 80, on_agents_machine, {"100.64.0.0/10"})) << target;
  }
  EXPECT_TRUE(agent_calls("100.100.100.201", 80, on_agents_machine, {"100.64.0.0/10"}));
}

TEST(an_agents_check, never_calls_the_arbiters_port_unless_that_is_the_webs) {
  EXPECT_FALSE(agent_calls("10.0.0.9", 2379, on_agents_machine));
  EXPECT_FALSE(agent_calls("127.0.0.1", 2379, on_agents_machine));
  EXPECT_FALSE(agent_calls("10.0.0.8", 443, on_agents_machine));
  EXPECT_TRUE(agent_calls("10.0.0.7", 443, elsewhere));
  EXPECT_TRUE(agent_calls("10.0.0.9", 8080, elsewhere));
}

TEST(an_agents_check, calls_loopback_and_the_agents_port_only_for_a_caller_on_its_machine) {
  for (const auto* target : {"127.0.0.1", "::1", "0.0.0.0", "::ffff:127.0.0.1", "10.0.0.1"}) {
    EXPECT_TRUE(agent_calls(target, 8500, on_agents_machine, /*networks=*/{})) << target;
    EXPECT_FALSE(agent_calls(target, 8500, elsewhere)) << target;
  }
  EXPECT_FALSE(agent_calls("127.0.0.1", 8080, elsewhere));
  EXPECT_TRUE(agent_calls("10.0.0.1", 8080, elsewhere));
}

TEST(an_agents_check, calls_other_machines_only_in_the_listed_networks) {
  EXPECT_TRUE(agent_calls("10.0.0.2", 80, elsewhere, {"10.0.0.0/8"}));
  EXPECT_FALSE(agent_calls("192.0.2.1", 80, on_agents_machine, {"10.0.0.0/8"}));
}

}  // namespace
}  // namespace muster::grid::services
