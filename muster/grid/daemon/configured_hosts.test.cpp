#include "muster/grid/daemon/configured_hosts.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::grid::daemon {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

registry_settings valid_settings() {
  registry_settings out;
  out.endpoints.client = R"(tcp -h 127.0.0.1 -p 4061:tcp -h 0.0.0.0:ws -p 1:tcp -h *)";
  out.endpoints.server = "default";
  out.endpoints.internal = "tcp -h localhost";
  out.discovery.address = "239.255.0.1";
  out.discovery.enabled = true;
  out.discovery.endpoints = "udp -h 239.255.0.1 -p 4061";
  out.http = http_settings{"localhost", 9061};
  return out;
}

std::string refusal_of(const registry_settings& settings) {
  const auto checked = check_hosts(settings);
  return checked ? "not refused" : checked.error().message;
}

TEST(configured_hosts, are_addresses_and_names_of_this_machine) {
  EXPECT_EQ(refusal_of(valid_settings()), "not refused");
}

// "nowhere..invalid" is not a valid name, so no name server is asked for it.
TEST(configured_hosts, that_are_unknown_are_refused_with_an_error_that_names_the_property) {
  auto settings = valid_settings();
  settings.endpoints.server = "tcp -h 127.0.0.1:tcp -h nowhere..invalid";
  EXPECT_THAT(refusal_of(settings),
              StartsWith("IceGrid.Registry.Server.Endpoints=tcp -h 127.0.0.1:tcp -h nowhere..invalid: "
                         "the host name 'nowhere..invalid' cannot be resolved: "));
  EXPECT_THAT(refusal_of(settings), HasSubstr("; use an address or a name of this machine"));
  settings = valid_settings();
  settings.http->host = "nowhere..invalid";
  EXPECT_THAT(refusal_of(settings), StartsWith("Muster.Registry.Http.Endpoint=nowhere..invalid:9061: the host name "));
}

TEST(configured_hosts, that_are_addresses_of_other_machines_are_refused_before_anything_listens) {
  auto settings = valid_settings();
  settings.endpoints.client = "tcp -h 192.0.2.1 -p 4061";  // reserved for documentation by RFC 5737
  EXPECT_EQ(refusal_of(settings),
            "IceGrid.Registry.Client.Endpoints=tcp -h 192.0.2.1 -p 4061: 192.0.2.1 is not an address of this machine; "
            "use an address or a name of this machine");
}

TEST(configured_hosts, in_the_discovery_address_and_endpoints_are_checked) {
  auto settings = valid_settings();
  for (const char* address : {"not an address", "localhost", "239.255.0.1:4061", "239.255.0"}) {
    settings.discovery.address = address;
    EXPECT_THAT(refusal_of(settings), StartsWith(std::string{"IceGrid.Registry.Discovery.Address="} + address +
                                                 ": expected the IPv4 or IPv6 address"));
  }
  settings.discovery.address = "ff15::1";
  EXPECT_EQ(refusal_of(settings), "not refused");
  settings.discovery.endpoints = "udp -h nowhere..invalid -p 1";
  EXPECT_THAT(refusal_of(settings), StartsWith("IceGrid.Registry.Discovery.Endpoints=udp -h nowhere..invalid -p 1: "));
  settings.discovery.enabled = false;
  EXPECT_EQ(refusal_of(settings), "not refused");
}

}  // namespace
}  // namespace muster::grid::daemon
