#include "muster/grid/daemon/settings/registry_settings.hpp"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// Reads lines of `name=value`, like a configuration file.
config::property_map properties_of(const std::string& text) {
  config::property_map out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    if (const auto equals = line.find('='); equals != std::string::npos) {
      out[line.substr(0, equals)] = line.substr(equals + 1);
    }
  }
  return out;
}

config::property_map master_with(const std::string& extra_lines) {
  config::property_map out = properties_of(R"(IceGrid.Registry.Client.Endpoints=tcp -h localhost -p 4061
IceGrid.Registry.Server.Endpoints=tcp -h localhost
IceGrid.Registry.Internal.Endpoints=tcp -h localhost
IceGrid.Registry.LMDB.Path=/var/lib/muster
)");
  for (auto& [name, value] : properties_of(extra_lines)) out[name] = value;
  return out;
}

config::property_map slave_with(const std::string& extra_lines) {
  return master_with("IceGrid.Registry.ReplicaName=Replica1\n" + extra_lines);
}

registry_settings settings_of(const config::property_map& properties, const start_options& start = {}) {
  auto parsed = read_registry_settings(properties, start);
  EXPECT_TRUE(parsed) << parsed.error().message;
  return parsed ? parsed->settings : registry_settings{};
}

std::vector<std::string> warnings_of(const config::property_map& properties, const start_options& start = {}) {
  auto parsed = read_registry_settings(properties, start);
  EXPECT_TRUE(parsed) << parsed.error().message;
  return parsed ? parsed->warnings : std::vector<std::string>{};
}

std::string refusal_of(const config::property_map& properties, const start_options& start = {}) {
  const auto parsed = read_registry_settings(properties, start);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(registry_settings, limit_only_the_default_arbiter_timeout_to_a_third_of_the_takeover_timeout) {
  const auto timeout_with = [](const std::string& line) { return settings_of(master_with(line)).arbiter.timeout; };
  EXPECT_EQ(timeout_with(""), 1666ms);
  EXPECT_EQ(timeout_with("Muster.Registry.TakeoverTimeout=30000"), 2s);
  EXPECT_EQ(timeout_with("Muster.Registry.Arbiter.Timeout=2000"), 2s);
}

// The two examples in the chapter "Registry Replication" of Ice's manual, unchanged.

TEST(registry_settings, accept_the_master_example_of_the_ice_manual) {
  const registry_settings settings = settings_of(properties_of(R"(IceGrid.Registry.Client.Endpoints=default -p 12000
IceGrid.Registry.Server.Endpoints=default
IceGrid.Registry.Internal.Endpoints=default
IceGrid.Registry.LMDB.Path=db/master
)"));
  EXPECT_TRUE(settings.is_master());
  EXPECT_EQ(settings.replica_name, "Master");
  EXPECT_EQ(settings.instance_name, "IceGrid");
  EXPECT_EQ(settings.endpoints.client, "default -p 12000");
  EXPECT_EQ(settings.endpoints.server, "default");
  EXPECT_EQ(settings.database.path, "db/master");
}

TEST(registry_settings, accept_the_slave_example_of_the_ice_manual) {
  const registry_settings settings = settings_of(properties_of(R"(Ice.Default.Locator=IceGrid/Locator:default -p 12000
IceGrid.Registry.Client.Endpoints=default -p 12001
IceGrid.Registry.Server.Endpoints=default
IceGrid.Registry.Internal.Endpoints=default
IceGrid.Registry.LMDB.Path=db/replica1
IceGrid.Registry.ReplicaName=Replica1
)"));
  EXPECT_FALSE(settings.is_master());
  EXPECT_EQ(settings.replica_name, "Replica1");
  EXPECT_EQ(settings.instance_name, "IceGrid");
  EXPECT_EQ(settings.locator.default_locator, "IceGrid/Locator:default -p 12000");
}

TEST(registry_settings, accept_the_examples_with_tcp_and_port_4061) {
  EXPECT_TRUE(settings_of(properties_of(R"(IceGrid.Registry.Client.Endpoints=tcp -p 4061
IceGrid.Registry.Server.Endpoints=tcp
IceGrid.Registry.Internal.Endpoints=tcp
IceGrid.Registry.LMDB.Path=db/master
)"))
                  .is_master());
  EXPECT_FALSE(settings_of(properties_of(R"(Ice.Default.Locator=IceGrid/Locator:tcp -p 4061
IceGrid.Registry.Client.Endpoints=tcp -p 4062
IceGrid.Registry.Server.Endpoints=tcp
IceGrid.Registry.Internal.Endpoints=tcp
IceGrid.Registry.LMDB.Path=db/slave
IceGrid.Registry.ReplicaName=Slave
)"))
                   .is_master());
}

TEST(registry_settings, fill_in_the_defaults_of_ice) {
  const registry_settings settings = settings_of(master_with(""));
  EXPECT_EQ(settings.database.map_bytes, std::uint64_t{100} * 1024 * 1024);
  EXPECT_EQ(settings.sessions.session_timeout, 30s);
  EXPECT_EQ(settings.sessions.replica_session_timeout, 30s);
  EXPECT_FALSE(settings.dynamic_registration);
  EXPECT_TRUE(settings.discovery.enabled);
  EXPECT_EQ(settings.discovery.endpoints, "udp -h \"239.255.0.1\" -p 4061");
  EXPECT_EQ(settings.replication.acknowledge_timeout, 2s);
  EXPECT_EQ(settings.replication.active_slaves_min, 0U);
  EXPECT_FALSE(settings.http);
}

/// An allowed value that is not the default.
std::string non_default_value(const property_spec& spec) {
  if (spec.name == "Muster.Registry.Http.Anonymous") return "read";
  if (spec.name == "Muster.Registry.Http.Url") return "http://other";
  if (spec.name == "Muster.Registry.Arbiter") return "etcd";
  if (spec.name == "Muster.Registry.FirstRole") return "master";
  if (spec.name == "Muster.Registry.IceGrid.Locator") return "Old/Locator:tcp -h old -p 1";
  if (spec.name.ends_with("Networks")) return "10.1.0.0/16";
  switch (spec.kind) {
    case value_kind::boolean: return spec.default_value == "0" ? "1" : "0";
    case value_kind::endpoints:
      return spec.name.find("Discovery") != std::string_view::npos ? "udp -h 1.2.3.4" : "ssl -p 7";
    case value_kind::proxy: return "Some/Verifier";
    case value_kind::host_port: return "127.0.0.1:7";
    case value_kind::level: return "debug";
    case value_kind::text:
    case value_kind::identity: return "Other";
    case value_kind::path: return "/other";
    default: break;
  }
  const std::int64_t next = std::stoll(std::string{spec.default_value}) + 1;
  return std::to_string(next <= spec.max ? next : next - 2);
}

TEST(registry_settings, let_every_supported_property_have_an_effect) {
  config::property_map base = master_with("Ice.Default.Locator=Other/Locator:tcp -h localhost -p 1");
  base.insert({{"Muster.Registry.Http.Endpoint", "8"},
               {"IceSSL.CertFile", "own.pem"},
               {"Muster.Registry.Arbiter", "kubernetes"},
               {"Muster.Registry.Arbiter.Endpoints", "https://127.0.0.1:1"}});
  const registry_settings before = settings_of(base);
  for (const property_spec& spec : registry_properties()) {
    if (!spec.default_value.empty()) {
      EXPECT_TRUE(check_value(spec.name, spec, spec.default_value)) << spec.name;
    }
    if (spec.support_level != support::supported) continue;
    // The login to IceGrid takes these from the properties.
    if (spec.name.ends_with(".IceGrid.Username") || spec.name.ends_with(".IceGrid.Password")) continue;
    // Replicas, nodes and commands all read this from their communicator; test_local_users.py shows its effect.
    if (spec.name == "Muster.Peers.RequireOwnUser") continue;
    config::property_map changed = base;
    // `base` already takes the instance name "Other" from its locator.
    changed[std::string{spec.name}] = spec.name == "IceGrid.InstanceName" ? "Third" : non_default_value(spec);
    EXPECT_FALSE(settings_of(changed) == before) << spec.name;
  }
}

// Property names.

TEST(registry_settings, refuse_a_misspelt_name_and_suggest_the_nearest) {
  EXPECT_EQ(
      refusal_of(master_with("IceGrid.Registry.DynamicRegistraton=1")),
      "IceGrid.Registry.DynamicRegistraton: no such property; did you mean IceGrid.Registry.DynamicRegistration?");
  EXPECT_EQ(refusal_of(master_with("Muster.Registry.Http.EndPoint=9100")),
            "Muster.Registry.Http.EndPoint: no such property; did you mean Muster.Registry.Http.Endpoint?");
  EXPECT_EQ(refusal_of(master_with("icegrid.Registry.ReplicaName=X")),
            "icegrid.Registry.ReplicaName: no such property; did you mean IceGrid.Registry.ReplicaName?");
  EXPECT_EQ(refusal_of(master_with("IceGrid.Registry.Client.Endpoint=tcp")),
            "IceGrid.Registry.Client.Endpoint: no such property; did you mean IceGrid.Registry.Client.Endpoints?");
}

TEST(registry_settings, refuse_an_unknown_name_without_a_similar_one) {
  EXPECT_EQ(refusal_of(master_with("Muster.Xyz=1")),
            "Muster.Xyz: no such property; muster registry --list-properties shows the known ones");
}

TEST(registry_settings, ignore_properties_of_other_subsystems) {
  EXPECT_THAT(warnings_of(master_with("IceSSL.Nonsense=1\nIceMX.Metrics.Debug.GroupBy=id\nApp.Level=high\nIceGridAdmin."
                                      "Username=x\nIce.ThreadPool.Server.Size=4")),
              IsEmpty());
}

TEST(registry_settings, accept_the_adapter_properties_that_ice_reads) {
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Client.ThreadPool.Size=2\n"
                                      "IceGrid.Registry.Client.PublishedEndpoints=tcp -h example.org -p 4061\n"
                                      "IceGrid.Registry.Internal.ACM.Timeout=60\n"
                                      "IceGrid.Registry.Server.ProxyOptions=-t\n"
                                      "IceGrid.Registry.Client.Router.Context.user=me\n"
                                      "IceGrid.Registry.PermissionsVerifier.LocatorCacheTimeout=-1")),
              IsEmpty());
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.Client.ThreadPool.Size=many")),
              HasSubstr("IceGrid.Registry.Client.ThreadPool.Size=many: expected a whole number"));
}

TEST(registry_settings, warn_about_each_property_without_effect) {
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Trace.Patch=1")),
              ElementsAre(HasSubstr("IceGrid.Registry.Trace.Patch=1 has no effect. ")));
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Client.AdapterId=Mine")),
              ElementsAre(HasSubstr("IceGrid.Registry.Client.AdapterId=Mine has no effect. ")));
  EXPECT_THAT(warnings_of(master_with("IceGrid.Node.Name=n\nIceGrid.Node.Data=d")),
              ElementsAre("IceGrid.Node.Data has no effect, because this program is a registry and not a node",
                          HasSubstr("IceGrid.Node.Name has no effect")));
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Data=/old")),
              ElementsAre(HasSubstr("IceGrid.Registry.LMDB.Path")));
}

TEST(registry_settings, do_not_mistake_an_admin_router_property_for_a_node_property) {
  EXPECT_THAT(
      warnings_of(master_with("IceGrid.AdminRouter.Endpoints=tcp")),
      ElementsAre("IceGrid.AdminRouter.Endpoints has no effect, because Muster has no object adapter of that name"));
}

TEST(registry_settings, name_the_replacement_of_the_obsolete_database_property) {
  config::property_map properties = master_with("IceGrid.Registry.Data=/old");
  properties.erase("IceGrid.Registry.LMDB.Path");
  EXPECT_THAT(refusal_of(properties), HasSubstr("IceGrid.Registry.LMDB.Path is not set"));
  EXPECT_THAT(refusal_of(properties), HasSubstr("IceGrid.Registry.Data=/old is for Ice versions before 3.7"));
}

TEST(registry_settings, treat_an_empty_value_as_unset) {
  EXPECT_EQ(settings_of(master_with("IceGrid.Registry.SessionTimeout=")).sessions.session_timeout, 30s);
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.LMDB.Path=")),
              HasSubstr("IceGrid.Registry.LMDB.Path is not set"));
}

// Values.

TEST(registry_settings, refuse_a_bad_value_in_one_line_that_names_the_property_and_the_allowed_values) {
  EXPECT_EQ(refusal_of(master_with("IceGrid.Registry.ReplicaSessionTimeout=soon")),
            "IceGrid.Registry.ReplicaSessionTimeout=soon: expected a whole number of seconds from 0 to 86400");
  EXPECT_EQ(refusal_of(master_with("IceGrid.Registry.DynamicRegistration=yes")),
            "IceGrid.Registry.DynamicRegistration=yes: expected 0 (off) or 1 (on)");
  EXPECT_EQ(refusal_of(master_with("Muster.Log.Level=loud")),
            "Muster.Log.Level=loud: expected error, warning, info, debug or trace");
  EXPECT_EQ(refusal_of(master_with("Muster.Registry.Http.Endpoint=here:http")),
            "Muster.Registry.Http.Endpoint=here:http: the port must be a number from 0 to 65535; expected host:port, "
            "[IPv6 address]:port or a port");
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.Client.Endpoints=tpc -p 4061")),
              HasSubstr("IceGrid.Registry.Client.Endpoints=tpc -p 4061: tpc is not a transport"));
}

TEST(registry_settings, require_endpoints_and_a_database) {
  for (const char* name : {"IceGrid.Registry.Client.Endpoints", "IceGrid.Registry.Server.Endpoints",
                           "IceGrid.Registry.Internal.Endpoints", "IceGrid.Registry.LMDB.Path"}) {
    config::property_map properties = master_with("");
    properties.erase(name);
    EXPECT_THAT(refusal_of(properties), HasSubstr(std::string{name} + " is not set")) << name;
  }
}

TEST(registry_settings, let_sessions_last_as_long_as_their_connection_when_the_timeout_is_not_above_zero) {
  EXPECT_FALSE(settings_of(master_with("IceGrid.Registry.SessionTimeout=0")).sessions.session_timeout);
  EXPECT_FALSE(settings_of(master_with("IceGrid.Registry.SessionTimeout=-1")).sessions.session_timeout);
}

TEST(registry_settings, use_the_default_map_size_for_zero) {
  EXPECT_EQ(settings_of(master_with("IceGrid.Registry.LMDB.MapSize=0")).database.map_bytes, std::uint64_t{100} << 20U);
}

TEST(registry_settings, keep_the_map_limit_at_or_above_the_initial_size) {
  const auto settings = settings_of(master_with("IceGrid.Registry.LMDB.MapSize=20000"));
  EXPECT_EQ(settings.database.map_bytes_max, std::uint64_t{20000} << 20U);
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.LMDB.MapSize=200\nMuster.Registry.LMDB.MapSizeMax=100")),
              HasSubstr("Muster.Registry.LMDB.MapSizeMax=100: it must be at least"));
}

TEST(registry_settings, open_http_on_loopback_by_default) {
  EXPECT_EQ(settings_of(master_with("Muster.Registry.Http.Endpoint=9100")).http->host, "127.0.0.1");
  EXPECT_EQ(settings_of(master_with("Muster.Registry.Http.Endpoint=:9100")).http->host, "127.0.0.1");
  EXPECT_EQ(settings_of(master_with("Muster.Registry.Http.Endpoint=0.0.0.0:9100")).http->host, "0.0.0.0");
  EXPECT_EQ(settings_of(master_with("Muster.Registry.Http.Endpoint=[::1]:9100")).http->host, "::1");
  EXPECT_EQ(settings_of(master_with("Muster.Registry.Http.Endpoint=[::1]:9100")).http->port, 9100);
}

TEST(registry_settings, build_the_discovery_endpoint_from_address_port_and_interface) {
  EXPECT_EQ(
      settings_of(master_with("IceGrid.Registry.Discovery.Port=5000\nIceGrid.Registry.Discovery.Interface=127.0.0.1"))
          .discovery.endpoints,
      "udp -h \"239.255.0.1\" -p 5000 --interface \"127.0.0.1\"");
  EXPECT_EQ(settings_of(master_with("Ice.IPv4=0")).discovery.endpoints, "udp -h \"ff15::1\" -p 4061");
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.Discovery.Endpoints=tcp -p 1")),
              HasSubstr("udp endpoints only"));
}

// Consistency between settings.

TEST(registry_settings, refuse_a_slave_that_cannot_find_a_master) {
  const std::string refusal = refusal_of(slave_with(""));
  EXPECT_THAT(refusal, HasSubstr("Ice.Default.Locator is not set: replica Replica1 is a slave"));
  EXPECT_THAT(refusal, HasSubstr("IceLocatorDiscovery"));
  EXPECT_THAT(refusal_of(slave_with("Ice.Default.Locator=IceGrid/Locator")), HasSubstr("it has no endpoints"));
  EXPECT_THAT(refusal_of(slave_with("Ice.Default.Locator=IceGrid/Locator:tpc -p 1")),
              HasSubstr("tpc is not a transport"));
}

TEST(registry_settings, accept_a_slave_that_discovers_its_locator) {
  const auto settings =
      settings_of(slave_with("Ice.Plugin.IceLocatorDiscovery=IceLocatorDiscovery:createIceLocatorDiscovery\n"
                             "IceLocatorDiscovery.InstanceName=Shop"));
  EXPECT_TRUE(settings.locator.uses_discovery_plugin);
  EXPECT_EQ(settings.instance_name, "Shop");
  EXPECT_EQ(settings.locator.discovery_instance, "Shop");
  EXPECT_THAT(refusal_of(slave_with("Ice.Plugin.IceLocatorDiscovery=0")), HasSubstr("Ice.Default.Locator is not set"));
}

TEST(registry_settings, translate_syslog_facilities_to_numbers) {
  EXPECT_EQ(settings_of(master_with("Ice.UseSyslog=1")).log.syslog_facility, 1);
  EXPECT_EQ(settings_of(master_with("Ice.SyslogFacility=LOG_DAEMON")).log.syslog_facility, 3);
  EXPECT_EQ(settings_of(master_with("Ice.SyslogFacility=LOG_LOCAL7")).log.syslog_facility, 23);
}

TEST(registry_settings, derive_the_instance_name_as_ice_does) {
  const std::string locator = "Ice.Default.Locator=Shop/Locator:tcp -h localhost -p 1\n";
  EXPECT_EQ(settings_of(slave_with(locator)).instance_name, "Shop");
  EXPECT_EQ(settings_of(master_with("IceLocatorDiscovery.InstanceName=A")).instance_name, "A");
  EXPECT_EQ(settings_of(master_with("IceGrid.InstanceName=B\nIceLocatorDiscovery.InstanceName=A")).instance_name, "B");
  EXPECT_THAT(refusal_of(slave_with(locator + "IceGrid.InstanceName=Other")),
              HasSubstr("IceGrid.InstanceName=Other: on a slave it must be the category of Ice.Default.Locator"));
}

TEST(registry_settings, warn_of_a_slave_that_is_named_almost_like_the_master) {
  EXPECT_THAT(warnings_of(master_with(
                  "IceGrid.Registry.ReplicaName=master\nIce.Default.Locator=IceGrid/Locator:tcp -h localhost -p 1")),
              ElementsAre(HasSubstr("only the one named exactly Master is the master")));
}

TEST(registry_settings, check_ice_admin_endpoints) {
  EXPECT_EQ(refusal_of(master_with("Ice.Admin.Endpoints=tcp -p abc")),
            "Ice.Admin.Endpoints=tcp -p abc: -p abc: the port must be from 0 (any free port) to 65535; expected Ice "
            "endpoints such as tcp -h host -p 4061, separated by ':'");
  EXPECT_THAT(warnings_of(master_with("Ice.Admin.Endpoints=tcp -h localhost")),
              ElementsAre("Ice.Admin.Endpoints=tcp -h localhost has no effect, because Ice.Admin.InstanceName is not "
                          "set"));
  EXPECT_THAT(warnings_of(master_with("Ice.Admin.Endpoints=tcp -h localhost\nIce.Admin.InstanceName=me")), IsEmpty());
}

TEST(registry_settings, refuse_a_locator_identity_that_no_replica_serves) {
  EXPECT_THAT(refusal_of(slave_with("Ice.Default.Locator=IceGrid/Locatr:tcp -h localhost -p 1")),
              HasSubstr("the name in its identity is 'Locatr'; expected <instance>/Locator:<endpoints>"));
  EXPECT_EQ(settings_of(slave_with("Ice.Default.Locator=IceGrid/Locator-Other:tcp -p 1")).replica_name, "Replica1");
}

TEST(registry_settings, refuse_endpoints_that_are_all_udp) {
  EXPECT_EQ(refusal_of(master_with("IceGrid.Registry.Server.Endpoints=udp -h localhost -p 1")),
            "IceGrid.Registry.Server.Endpoints=udp -h localhost -p 1: udp cannot carry replies; add at least one "
            "endpoint with tcp, ssl, ws or wss");
}

TEST(registry_settings, refuse_an_invalid_protocol_message_size_or_proxy_option) {
  EXPECT_EQ(refusal_of(master_with("Ice.Default.Protocol=tpc")),
            "Ice.Default.Protocol=tpc: it must be one of tcp, ssl, ws, wss");
  EXPECT_THAT(
      refusal_of(slave_with("Ice.MessageSizeMax=64\nIce.Default.Locator=IceGrid/Locator:tcp -h localhost -p 1")),
      HasSubstr("On a slave, or with --initdb-from-replica, set it to 0 (no limit) or at least 512"));
  start_options start;
  start.initialise_from_replica = "Replica1";
  EXPECT_THAT(
      refusal_of(master_with("Ice.MessageSizeMax=64\nIce.Default.Locator=IceGrid/Locator:tcp -h localhost -p 1"),
                 start),
      HasSubstr("Ice.MessageSizeMax=64"));
  EXPECT_EQ(settings_of(master_with("Ice.MessageSizeMax=64\nIce.Default.Protocol=tcp")).replica_name, "Master");
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.Client.ProxyOptions=-q")),
              HasSubstr("IceGrid.Registry.Client.ProxyOptions=-q: '-q' is not a proxy option"));
}

TEST(registry_settings, refuse_start_options_that_do_not_apply) {
  const config::property_map slave = slave_with("Ice.Default.Locator=IceGrid/Locator:tcp -h localhost -p 1");
  EXPECT_THAT(refusal_of(slave, {.read_only = true}), HasSubstr("--readonly: replica Replica1 is a slave"));
  EXPECT_THAT(refusal_of(slave, {.force = true}), HasSubstr("--force: replica Replica1 is a slave"));
  EXPECT_THAT(refusal_of(slave, {.initialise_from_replica = "Replica1"}), HasSubstr("the name of another replica"));
  EXPECT_THAT(refusal_of(master_with(""), {.initialise_from_replica = "Replica1"}),
              HasSubstr("Ice.Default.Locator must be set"));
}

TEST(registry_settings, refuse_a_heartbeat_interval_above_half_the_silence_timeout) {
  EXPECT_THAT(refusal_of(master_with("Muster.Registry.MasterSilenceTimeout=999")),
              HasSubstr("Muster.Registry.HeartbeatInterval=500: it must be at most half of 999 ms"));
  EXPECT_THAT(
      refusal_of(master_with("Muster.Registry.HeartbeatInterval=600\nIceGrid.Registry.ReplicaSessionTimeout=1")),
      HasSubstr("Muster.Registry.HeartbeatInterval=600: it must be at most half of 1000 ms"));
}

TEST(registry_settings, select_the_log_target) {
  EXPECT_EQ(settings_of(master_with("")).log.target, log_target::standard_error);
  EXPECT_EQ(settings_of(master_with("Ice.LogFile=/tmp/x.log")).log.target, log_target::file);
  EXPECT_EQ(settings_of(master_with("Ice.UseSyslog=1")).log.target, log_target::syslog);
  EXPECT_EQ(settings_of(master_with("Ice.UseSystemdJournal=1")).log.target, log_target::journal);
}

TEST(registry_settings, warn_about_relative_paths_and_a_lost_log_in_a_daemon) {
  const auto warnings = warnings_of(master_with("IceGrid.Registry.LMDB.Path=db/master"),
                                    {.changes_directory = true, .closes_file_descriptors = true});
  EXPECT_THAT(warnings, ElementsAre(HasSubstr("so the database is /db/master"), HasSubstr("the log is lost")));
}

TEST(registry_settings, refuse_one_port_for_two_endpoints) {
  const auto refusal = refusal_of(
      master_with("IceGrid.Registry.Client.Endpoints=tcp -h h -p 4061\nIceGrid.Registry.Server.Endpoints=ssl -p 4061"));
  EXPECT_THAT(refusal, HasSubstr("IceGrid.Registry.Server.Endpoints=ssl -p 4061: port 4061 is taken by"));
  EXPECT_EQ(settings_of(master_with("IceGrid.Registry.Client.Endpoints=tcp -h a -p 4061:udp -h b -p 4061\n"
                                    "IceGrid.Registry.Server.Endpoints=tcp -h b -p 4061"))
                .endpoints.server,
            "tcp -h b -p 4061");
}

TEST(registry_settings, refuse_one_port_that_is_written_in_two_ways) {
  EXPECT_THAT(refusal_of(master_with("IceGrid.Registry.Client.Endpoints=tcp -p 4061\n"
                                     "IceGrid.Registry.Server.Endpoints=tcp -p 04061")),
              HasSubstr("port 4061 is taken by"));
  EXPECT_EQ(settings_of(master_with("IceGrid.Registry.Server.Endpoints=tcp -p 00\n"
                                    "IceGrid.Registry.Internal.Endpoints=tcp -p 00"))
                .endpoints.server,
            "tcp -p 00")
      << "port 0 means any free port";
}

TEST(registry_settings, warn_about_a_null_permissions_verifier_with_the_wrong_instance_name) {
  EXPECT_THAT(warnings_of(master_with("IceGrid.InstanceName=H\n"
                                      "IceGrid.Registry.AdminPermissionsVerifier=Foo/NullPermissionsVerifier")),
              Contains(HasSubstr("the built-in one is H/NullPermissionsVerifier")));
}

// Security warnings.

TEST(registry_settings, warn_about_unprotected_endpoints_except_with_nowarn) {
  const config::property_map unprotected = master_with(R"(IceGrid.Registry.Client.Endpoints=tcp -p 4061
IceGrid.Registry.Server.Endpoints=tcp
IceGrid.Registry.Internal.Endpoints=tcp
IceGrid.Registry.AdminSessionManager.Endpoints=tcp
IceGrid.Registry.DynamicRegistration=1
IceGrid.Registry.AdminPermissionsVerifier=IceGrid/NullPermissionsVerifier
Muster.Registry.Http.Endpoint=0.0.0.0:9100
)");
  EXPECT_THAT(
      warnings_of(unprotected),
      ElementsAre(HasSubstr("AdminPermissionsVerifier"), HasSubstr("Internal.Endpoints"), HasSubstr("Server.Endpoints"),
                  HasSubstr("AdminSessionManager.Endpoints"), HasSubstr("Http.Endpoint")));
  EXPECT_THAT(warnings_of(unprotected, {.warns_of_security = false}), IsEmpty());
}

TEST(registry_settings, do_not_warn_of_endpoints_that_ice_puts_on_loopback) {
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Internal.Endpoints=default\nIce.Default.Host=127.0.0.1")),
              IsEmpty());
  EXPECT_THAT(warnings_of(master_with("IceGrid.Registry.Internal.Endpoints=default\nIce.Default.Protocol=ssl")),
              IsEmpty());
}

RC_GTEST_PROP(registry_settings, any_name_and_value_is_accepted_or_refused_with_a_message,
              (const std::string& name, const std::string& value)) {
  config::property_map properties = master_with("");
  properties["IceGrid.Registry." + name] = value;
  properties["IceGrid.Registry.Client.Endpoints"] = value;
  const auto parsed = read_registry_settings(properties);
  RC_ASSERT((parsed.has_value() || !parsed.error().message.empty()));
}

}  // namespace
}  // namespace muster::grid::daemon
