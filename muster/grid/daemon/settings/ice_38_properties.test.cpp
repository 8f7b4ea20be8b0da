#include "muster/grid/daemon/settings/ice_38_properties.hpp"

#include <gmock/gmock.h>

namespace muster::grid::daemon {
namespace {

using ::testing::ElementsAre;

/// The warnings of a registry with these properties, followed by the properties after the translation.
std::vector<std::string> translated(config::property_map properties) {
  properties.insert({{"IceGrid.Registry.Client.Endpoints", "tcp"}, {"IceGrid.Registry.Server.Endpoints", "tcp"}});
  std::vector<std::string> out;
  translate_ice_38(properties, out);
  for (const auto& [name, value] : properties) {
    if (!name.ends_with(".Endpoints")) out.emplace_back(name).append("=").append(value);
  }
  return out;
}

TEST(settings_of_ice_38, the_idle_timeout_of_an_adapter_wins_over_that_of_the_process) {
  EXPECT_THAT(translated({{"Ice.Connection.Server.IdleTimeout", "120"},
                          {"IceGrid.Registry.Server.Connection.IdleTimeout", "9"}}),
              ElementsAre("IceGrid.Registry.Server.ACM.Timeout=9", "IceGrid.Registry.SessionTimeout=120"));
}

TEST(settings_of_ice_38, an_explicit_setting_of_37_wins_with_a_warning) {
  EXPECT_THAT(translated({{"Ice.Connection.Client.IdleTimeout", "120"}, {"Ice.ACM.Timeout", "5"}}),
              ElementsAre("Ice.Connection.Client.IdleTimeout is overridden by Ice.ACM.Timeout", "Ice.ACM.Timeout=5"));
}

TEST(settings_of_ice_38, without_an_idle_check_a_silent_client_keeps_its_session_and_its_connection) {
  EXPECT_THAT(translated({{"IceGrid.Registry.Client.Connection.EnableIdleCheck", "0"}}),
              ElementsAre("IceGrid.Registry.Client.ACM.Close=0", "IceGrid.Registry.SessionTimeout=0"));
  EXPECT_THAT(translated({{"IceGrid.Registry.Client.Connection.IdleTimeout", "-1"}}),
              ElementsAre("IceGrid.Registry.Client.ACM.Timeout=0", "IceGrid.Registry.SessionTimeout=0"));
}

TEST(settings_of_ice_38, outgoing_connections_get_heartbeats_and_timeouts) {
  EXPECT_THAT(translated({{"Ice.Connection.Client.IdleTimeout", "8"},
                          {"Ice.Connection.Client.InactivityTimeout", "0"},
                          {"Ice.Connection.Client.ConnectTimeout", "3"},
                          {"Ice.Connection.Client.CloseTimeout", "0"}}),
              ElementsAre("Ice.ACM.Client.Close=2", "Ice.ACM.Client.Heartbeat=3", "Ice.ACM.Client.Timeout=8",
                          "Ice.Override.CloseTimeout=-1", "Ice.Override.ConnectTimeout=3000"));
}

TEST(settings_of_ice_38, an_adapter_that_ice_opens_needs_a_fixed_port_for_its_published_host) {
  EXPECT_THAT(translated({{"Ice.Admin.Endpoints", "tcp -p 7"}, {"Ice.Admin.PublishedHost", "::1"}}),
              ElementsAre(R"(Ice.Admin.PublishedEndpoints=tcp -h "::1" -p 7)"));
  EXPECT_THAT(translated({{"Ice.Admin.Endpoints", "tcp"}, {"Ice.Admin.PublishedHost", "a"}}),
              ElementsAre("Ice.Admin.PublishedHost=a"));
}

TEST(settings_of_ice_38, a_bad_number_gets_one_warning) {
  EXPECT_THAT(translated({{"Ice.Connection.Server.IdleTimeout", "2m"}}),
              ElementsAre("Ice.Connection.Server.IdleTimeout=2m has no effect, because it is not a whole number"));
}

}  // namespace
}  // namespace muster::grid::daemon
