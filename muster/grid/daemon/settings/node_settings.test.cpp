#include "muster/grid/daemon/settings/node_settings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

result<node_settings_with_warnings> read_node_with(config::property_map properties, const start_options& start = {}) {
  properties.insert({{"IceGrid.Node.Name", "node1"},
                     {"IceGrid.Node.Data", "/data"},
                     {"Ice.Default.Locator", "Shop/Locator:tcp -h localhost -p 1"}});
  return read_node_settings(properties, start);
}

std::string node_refusal(const config::property_map& properties, const start_options& start = {}) {
  const auto parsed = read_node_with(properties, start);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(node_settings, fill_in_the_defaults_of_ice) {
  const auto parsed = read_node_with({}).value();
  EXPECT_EQ(parsed.settings.instance_name, "Shop");
  EXPECT_EQ(parsed.settings.wait_time.count(), 60);
  EXPECT_EQ(parsed.settings.disable_on_failure.count(), 0);
  EXPECT_FALSE(parsed.settings.allows_root);
  EXPECT_FALSE(parsed.settings.registry);
  EXPECT_THAT(parsed.warnings, IsEmpty());
}

TEST(node_settings, let_every_property_have_an_effect_or_a_warning) {
  const node_settings defaults = read_node_with({}).value().settings;
  for (const property_spec& spec : node_properties()) {
    if (spec.name == "IceGrid.Node.CollocateRegistry") continue;
    // "7" differs from every default but a flag that is on, and is valid except as an endpoint.
    const bool is_on = spec.kind == value_kind::boolean && spec.default_value == "1";
    const auto* value = spec.kind == value_kind::endpoints ? "tcp" : is_on ? "0" : "7";
    const auto parsed = read_node_with({{std::string{spec.name}, value}}).value();
    EXPECT_EQ(parsed.settings != defaults, spec.support_level == support::supported) << spec.name;
    EXPECT_TRUE(parsed.settings != defaults || !parsed.warnings.empty()) << spec.name;
  }
}

TEST(node_settings, accept_ice_adapter_properties_for_the_node_and_proxy_properties_for_the_user_account_mapper) {
  EXPECT_TRUE(read_node_with({{"IceGrid.Node.ThreadPool.Size", "2"},
                              {"IceGrid.Node.Router.Context.a", "b"},
                              {"IceGrid.Node.UserAccountMapper.PreferSecure", "1"}}));
}

TEST(node_settings, refuse_bad_names_and_values_in_one_line) {
  EXPECT_EQ(node_refusal({{"IceGrid.Node.Ouput", "x"}}),
            "IceGrid.Node.Ouput: no such property; did you mean IceGrid.Node.Output?");
  EXPECT_THAT(node_refusal({{"Muster.Xyz", "1"}}), HasSubstr("muster node --list-properties"));
  EXPECT_EQ(node_refusal({{"IceGrid.Node.WaitTime", "1m"}}),
            "IceGrid.Node.WaitTime=1m: expected a whole number of seconds, at least 1");
  EXPECT_THAT(node_refusal({{"IceGrid.Node.CollocateRegistry", "yes"}}), HasSubstr("0 (off) or 1 (on)"));
  EXPECT_THAT(node_refusal({{"Ice.Default.Locator", "Shop/Locator"}}), HasSubstr("it has no endpoints"));
  EXPECT_THAT(node_refusal({{"IceGrid.InstanceName", "Other"}}), HasSubstr("on a node it must be the category"));
  EXPECT_THAT(node_refusal({}, {.read_only = true}),
              StartsWith("--readonly: this option needs IceGrid.Node.CollocateRegistry=1"));
  for (const char* name : {"IceGrid.Node.Name", "IceGrid.Node.Data", "Ice.Default.Locator"}) {
    EXPECT_THAT(node_refusal({{name, ""}}), StartsWith(std::string{name} + " is not set"));
  }
}

TEST(node_settings, count_the_shared_space_as_private_only_for_an_agent_in_it) {
  const auto peer = config::parse_ip_address("100.101.1.2").value();
  for (const auto& [address, is_private] : {std::pair{"100.64.0.1", true}, {"10.0.0.1", false}}) {
    const auto parsed =
        read_node_with({{"Muster.Agent.Http.Endpoint", "127.0.0.1:8500"}, {"Muster.Agent.Address", address}});
    const auto services = parsed.value().settings.agent.value().services;
    EXPECT_EQ(config::is_in_any(services.check_networks, peer), is_private) << address;
    EXPECT_EQ(config::is_in_any(services.dns.networks, peer), is_private) << address;
  }
}

TEST(node_settings, read_overrides_as_a_list_with_quotes) {
  const std::string name = "IceGrid.Node.PropertiesOverride";
  EXPECT_EQ(
      read_node_with({{name, R"(A=1,--B='x, "y"'  "C = a=b" D E= F=it\'s A=2)"}}).value().settings.properties_override,
      (config::property_map{{"A", "2"}, {"B", "x, \"y\""}, {"C", "a=b"}, {"D", "1"}, {"F", "it's"}}));
  EXPECT_THAT(node_refusal({{name, "A='x"}}), HasSubstr("the quote ' is not closed"));
  EXPECT_THAT(node_refusal({{name, "A.Endpoints=tcp -h x"}}), HasSubstr("'-h' is not a property"));
}

TEST(node_settings, keep_the_discovery_properties_that_servers_need_to_find_the_registry) {
  const auto parsed = read_node_with({{"Ice.Default.Locator", ""},
                                      {"Ice.Plugin.Find", "IceLocatorDiscovery:create"},
                                      {"IceGrid.InstanceName", "Lab"},
                                      {"IceLocatorDiscovery.Port", "5000"},
                                      {"IceLocatorDiscovery.Reply.Endpoints", "udp -p 5001"}});
  EXPECT_EQ(parsed.value().settings.discovery, (config::property_map{{"Ice.Plugin.Find", "IceLocatorDiscovery:create"},
                                                                     {"IceLocatorDiscovery.InstanceName", "Lab"},
                                                                     {"IceLocatorDiscovery.Port", "5000"}}));
}

TEST(node_settings, include_a_registry_only_if_it_is_collocated) {
  config::property_map properties{{"IceGrid.Registry.Client.Endpoints", "tcp -h localhost -p 1"},
                                  {"IceGrid.Registry.Server.Endpoints", "tcp -h localhost"},
                                  {"IceGrid.Registry.Internal.Endpoints", "tcp -h localhost"},
                                  {"IceGrid.Registry.LMDB.Path", "/db"}};
  EXPECT_THAT(read_node_with(properties).value().warnings, ::testing::Contains(HasSubstr("has no effect")).Times(4));

  properties.insert({{"IceGrid.Node.CollocateRegistry", "1"}, {"Ice.Default.Locator", ""}});
  const auto parsed = read_node_with(properties, {.read_only = true}).value();
  EXPECT_TRUE(parsed.settings.registry.value().start.read_only);
  EXPECT_THAT(parsed.warnings, IsEmpty());
  properties.erase("IceGrid.Registry.LMDB.Path");
  EXPECT_THAT(node_refusal(properties), StartsWith("IceGrid.Registry.LMDB.Path is not set"));
}

TEST(node_settings, warn_about_relative_paths_and_a_lost_log_in_a_daemon) {
  const auto parsed =
      read_node_with({{"IceGrid.Node.Data", "db"}}, {.changes_directory = true, .closes_file_descriptors = true});
  EXPECT_THAT(parsed.value().warnings, ElementsAre(HasSubstr("the directory is /db"), HasSubstr("the log is lost")));
}

}  // namespace
}  // namespace muster::grid::daemon
