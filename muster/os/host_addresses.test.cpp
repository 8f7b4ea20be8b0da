#include "muster/os/host_addresses.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::os {
namespace {

TEST(host_addresses, a_host_is_malformed_if_dns_could_never_have_it) {
  for (const char* host : {"a", "db_1.example.", "1.example", "10.0.0.1", "fe80::1%eth0"}) {
    EXPECT_TRUE(is_well_formed_host(host)) << host;
  }
  for (const char* host : {"", ".", ".a", "a..b", "a b", "a:1", "10.0.0.300", "*"}) {
    EXPECT_FALSE(is_well_formed_host(host)) << host;
  }
  EXPECT_TRUE(is_well_formed_host(std::string(63, 'a')));
  EXPECT_FALSE(is_well_formed_host(std::string(64, 'a')));
}

TEST(host_addresses, the_whole_loopback_network_and_the_wildcards_are_own_addresses) {
  for (const char* host : {"127.0.0.1", "127.9.8.7", "::ffff:127.0.0.1", "0.0.0.0", "::", "some.name"}) {
    EXPECT_EQ(state_of_address(host), address_state::own) << host;
  }
  for (const char* host : {"192.0.2.1", "2001:db8::1", "fe80::1234%lo", "224.0.0.1", "255.255.255.255"}) {
    EXPECT_EQ(state_of_address(host), address_state::foreign) << host;
  }
}

TEST(host_addresses, localhost_and_addresses_are_no_network_names) {
  for (const char* host : {"LocalHost", "localhost.localdomain", "a.localhost", "ip6-localhost", "127.0.1.1"}) {
    EXPECT_FALSE(is_network_name(host)) << host;
  }
  EXPECT_TRUE(is_network_name("server1"));
}

TEST(host_addresses, only_a_name_without_any_real_address_gets_a_warning) {
  EXPECT_THAT(loopback_warning("a", {"127.0.1.1", "::1"}).value_or(""), ::testing::HasSubstr("127.0.1.1"));
  EXPECT_FALSE(loopback_warning("a", {"127.0.1.1", "10.0.0.1"}));
}

}  // namespace
}  // namespace muster::os
