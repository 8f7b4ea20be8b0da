#include "muster/grid/services/call_policy.hpp"

#include <gtest/gtest.h>

namespace muster::services {
namespace {

const machine first_master{"first", {*config::parse_ip_address("10.0.0.1")}};

bool calls(std::string_view target, std::string_view caller, const config::service_settings& settings = {},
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
  const config::service_settings open{.check_networks = {*config::parse_ip_network("0.0.0.0/0"), config::ip_network{}}};
  for (const auto* target : {"localhost", "127.1.2.3", "::1", "0.0.0.0", "::", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(calls(target, "10.0.0.1")) << target;
    EXPECT_FALSE(calls(target, "10.0.0.2", open)) << target;
    EXPECT_FALSE(calls(target, /*caller=*/"", open)) << target;
    EXPECT_FALSE(calls(target, "127.0.0.1", open, {"second"})) << target;
  }
}

TEST(the_master, calls_exactly_the_networks_that_are_listed) {
  const config::service_settings listed{
      .checks_callers = false,
      .check_networks = {*config::parse_ip_network("172.16.0.0/12"), *config::parse_ip_network("::/0")}};
  EXPECT_TRUE(calls("172.31.255.255", "10.0.0.2", listed));
  EXPECT_FALSE(calls("172.32.0.0", "10.0.0.2", listed));
  EXPECT_FALSE(calls("10.0.0.2", "10.0.0.2", listed));
  for (const auto* malformed : {"10.0.0.0/33", "10.0.0/8", "10.0.0.0/", "::/129", "host"}) {
    EXPECT_FALSE(config::parse_ip_network(malformed)) << malformed;
  }
}

}  // namespace
}  // namespace muster::services
