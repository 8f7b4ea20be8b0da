#include "muster/grid/daemon/settings/settings_checks.hpp"

#include <algorithm>
#include <cctype>

#include "muster/config/endpoint_text.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

/// Fails if the path of the database is not set. Before Ice 3.7 the property was IceGrid.Registry.Data; if only that
/// property is set, the error message points this out.
result<void> require_database(const config::property_map& properties, const registry_settings& settings) {
  if (settings.database.path.empty() && properties.contains("IceGrid.Registry.Data")) {
    return fail(errc::invalid_argument,
                "IceGrid.Registry.LMDB.Path is not set; it needs a directory for the database "
                "(IceGrid.Registry.Data={} is for Ice versions before 3.7, whose databases muster cannot read)",
                properties.find("IceGrid.Registry.Data")->second);
  }
  return require("IceGrid.Registry.LMDB.Path", settings.database.path);
}

result<void> check_locator(const registry_settings& settings) {
  const locator_settings& locator = settings.locator;
  const bool has_locator = !locator.default_locator.empty();
  if (has_locator) {
    if (auto status = check_default_locator(locator, /*needs_endpoints=*/!settings.is_master()); !status) return status;
  }
  if (settings.is_master() || has_locator || locator.uses_discovery_plugin) return {};
  return fail(
      errc::invalid_argument,
      "Ice.Default.Locator is not set: replica {} is a slave ({}) and needs it to find the master; set it to "
      "<instance>/Locator:<endpoints of the replicas>, or load the plug-in IceLocatorDiscovery",
      settings.replica_name,
      settings.first_role.empty() ? "IceGrid.Registry.ReplicaName is not Master" : "Muster.Registry.FirstRole=slave");
}

result<void> check_arbiter(const registry_settings& settings) {
  if (settings.arbiter.kind.empty() || settings.start.read_only) return {};
  if (settings.start.force) {
    return fail(errc::invalid_argument,
                "--force: the arbiter decides who is master, so this option is not allowed; to make this replica the "
                "master with its own data, first use `muster replicas pause` and stop the master, then start this "
                "replica without --force, and use `muster replicas promote --force {}`",
                settings.replica_name);
  }
  if (settings.locator.default_locator.empty() && !settings.locator.uses_discovery_plugin) {
    return fail(errc::invalid_argument,
                "Ice.Default.Locator is not set: with an arbiter each replica needs it to find the master; set it to "
                "<instance>/Locator:<endpoints of the replicas>");
  }
  if (settings.require_replica_certificate_name &&
      std::ranges::count(settings.master_names, settings.replica_name) == 0) {
    return fail(errc::invalid_argument,
                "Muster.Registry.MasterNames={}: with an arbiter and IceGrid.Registry.RequireReplicaCertCN, it must "
                "name {} too, because any replica may become the master",
                fmt::join(settings.master_names, ","), settings.replica_name);
  }
  return {};
}

result<void> check_start_options(const registry_settings& settings) {
  const start_options& start = settings.start;
  const bool is_slave = !settings.is_master();
  if (is_slave && start.read_only) {
    return fail(errc::invalid_argument, "--readonly: replica {} is a slave; only a master can be started read-only",
                settings.replica_name);
  }
  if (is_slave && start.force) {
    return fail(errc::invalid_argument, "--force: replica {} is a slave; only the start of a master can be forced",
                settings.replica_name);
  }
  if (!start.initialise_from_replica) return {};
  const std::string& source = *start.initialise_from_replica;
  if (source.empty() || source == settings.replica_name) {
    return fail(errc::invalid_argument, "--initdb-from-replica={}: it must be the name of another replica", source);
  }
  if (settings.locator.default_locator.empty() && !settings.locator.uses_discovery_plugin) {
    return fail(errc::invalid_argument,
                "--initdb-from-replica={}: Ice.Default.Locator must be set to find that replica", source);
  }
  return {};
}

result<void> check_numeric_limits(const registry_settings& settings) {
  const database_settings& database = settings.database;
  constexpr std::uint64_t bytes_per_mib = 1024 * 1024;
  if (database.map_bytes_max < database.map_bytes) {
    return fail(errc::invalid_argument,
                "Muster.Registry.LMDB.MapSizeMax={}: it must be at least IceGrid.Registry.LMDB.MapSize={}",
                database.map_bytes_max / bytes_per_mib, database.map_bytes / bytes_per_mib);
  }
  const auto heartbeat_interval = settings.replication.heartbeat_interval;
  const auto silence_timeout = settings.replication.master_silence_timeout;
  if (2 * heartbeat_interval > silence_timeout) {
    return fail(errc::invalid_argument,
                "Muster.Registry.HeartbeatInterval={}: it must be at most half of {} ms, the time after which a silent "
                "replica counts as lost (the smaller of Muster.Registry.MasterSilenceTimeout and "
                "IceGrid.Registry.ReplicaSessionTimeout)",
                heartbeat_interval.count(), silence_timeout.count());
  }
  if (settings.replication.active_slaves_min > settings.replication.slaves_max) {
    return fail(errc::invalid_argument,
                "Muster.Registry.MinActiveSlaves={}: it must be at most Muster.Registry.SlavesMax={}",
                settings.replication.active_slaves_min, settings.replication.slaves_max);
  }
  return {};
}

result<void> check_discovery(const discovery_settings& discovery) {
  const auto endpoints = config::parse_endpoints(discovery.endpoints);
  if (!endpoints) {
    return fail(errc::invalid_argument, "IceGrid.Registry.Discovery.Endpoints={}: {}", discovery.endpoints,
                endpoints.error().message);
  }
  for (const config::endpoint_text& endpoint : *endpoints) {
    if (endpoint.transport == "udp") continue;
    return fail(errc::invalid_argument, "IceGrid.Registry.Discovery.Endpoints={}: use udp endpoints only",
                discovery.endpoints);
  }
  return {};
}

/// Fails if all endpoints in `text` use udp, because Ice cannot send replies over udp.
result<void> check_not_only_udp(std::string_view name, const std::string& text) {
  const auto endpoints = config::parse_endpoints(text);
  if (!endpoints || std::ranges::any_of(*endpoints, [](const config::endpoint_text& endpoint) {
        return endpoint.transport != "udp";
      })) {
    return {};
  }
  return fail(errc::invalid_argument, "{}={}: udp cannot carry replies; add at least one endpoint with {}", name, text,
              "tcp, ssl, ws or wss");
}

/// Checks Ice.Default.Protocol and Ice.MessageSizeMax. A replica that copies another replica's data (`copies_data`)
/// receives large messages, so its Ice.MessageSizeMax must not be too small.
result<void> check_ice_properties(const config::property_map& properties, bool copies_data) {
  if (auto status = check_default_protocol(properties); !status) return status;
  const std::string size_text = config::value_of(properties, "Ice.MessageSizeMax");
  constexpr std::int64_t min_kb = 512;
  const auto size_kb = config::parse_integer(size_text);
  if (copies_data && size_kb && *size_kb > 0 && *size_kb < min_kb) {
    return fail(errc::invalid_argument,
                "Ice.MessageSizeMax={}: replicas send each other messages of up to 320 KB. On a slave, or with "
                "--initdb-from-replica, set it to 0 (no limit) or at least {}. To limit only the messages of clients, "
                "set IceGrid.Registry.Client.MessageSizeMax",
                size_text, min_kb);
  }
  return {};
}

/// Checks the syntax of Ice.Admin.Endpoints. Ice opens these endpoints, not the registry.
result<void> check_admin_endpoints(const config::property_map& properties) {
  const std::string admin_endpoints = config::value_of(properties, "Ice.Admin.Endpoints");
  if (admin_endpoints.empty()) return {};
  const auto endpoints = config::parse_endpoints(admin_endpoints);
  if (endpoints) return {};
  return fail(errc::invalid_argument, "Ice.Admin.Endpoints={}: {}; expected {}", admin_endpoints,
              endpoints.error().message, allowed_values(*find_property("IceGrid.Registry.Client.Endpoints")));
}

/// Whether other machines may be able to reach one of the endpoints.
bool is_exposed(const std::vector<config::endpoint_text>& endpoints) {
  return std::any_of(endpoints.begin(), endpoints.end(),
                     [](const config::endpoint_text& endpoint) { return !endpoint.is_loopback(); });
}

bool is_exposed_without_tls(const std::vector<config::endpoint_text>& endpoints) {
  return std::any_of(endpoints.begin(), endpoints.end(), [](const config::endpoint_text& endpoint) {
    return !endpoint.is_loopback() && !endpoint.is_encrypted();
  });
}

/// Fails if two endpoints use the same port, because only one could be opened. Allows it if their hosts differ.
result<void> check_ports(const config::property_map& properties, const endpoint_settings& endpoints) {
  struct used_port {
    std::string_view adapter;
    config::endpoint_text endpoint;
  };
  std::vector<used_port> used_ports;
  for (const auto& [name, text] : {std::pair<std::string_view, const std::string&>{"Client", endpoints.client},
                                   {"Server", endpoints.server},
                                   {"Internal", endpoints.internal},
                                   {"SessionManager", endpoints.session_manager},
                                   {"AdminSessionManager", endpoints.admin_session_manager}}) {
    for (auto& endpoint : resolved_endpoints(properties, text)) {
      if (endpoint.port.empty() || endpoint.port == "0" || endpoint.transport == "udp") continue;
      for (const auto& [other_name, other] : used_ports) {
        if (other.port != endpoint.port || (other.host && endpoint.host && *other.host != *endpoint.host)) continue;
        return fail(
            errc::invalid_argument,
            "IceGrid.Registry.{}.Endpoints={}: port {} is taken by IceGrid.Registry.{}.Endpoints; use another port",
            name, text, endpoint.port, other_name);
      }
      used_ports.push_back({name, std::move(endpoint)});
    }
  }
  return {};
}

bool accepts_any_user(const std::string& verifier) {
  const auto proxy = config::parse_proxy(verifier);
  return proxy && (proxy->name == "NullPermissionsVerifier" || proxy->name == "NullSSLPermissionsVerifier");
}

bool is_relative(const std::string& path) { return !path.empty() && path.front() != '/'; }

}  // namespace

result<void> resolve_instance_name(registry_settings& settings) {
  settings.instance_name = instance_name_of(settings.instance_name, settings.locator);
  if (settings.is_master()) return {};
  return check_instance_name(settings.instance_name, settings.locator, "slave");
}

result<void> check_settings(const config::property_map& properties, const registry_settings& settings) {
  for (const auto& [name, value] : {
           std::pair<std::string_view, std::string_view>{"IceGrid.Registry.Client.Endpoints",
                                                         settings.endpoints.client},
           {"IceGrid.Registry.Server.Endpoints", settings.endpoints.server},
           {"IceGrid.Registry.Internal.Endpoints", settings.endpoints.internal},
       }) {
    if (auto status = require(name, value); !status) return status;
    if (auto status = check_not_only_udp(name, std::string{value}); !status) return status;
  }
  if (auto status = check_ports(properties, settings.endpoints); !status) return status;
  if (auto status = require_database(properties, settings); !status) return status;
  if (auto status = check_arbiter(settings); !status) return status;
  if (auto status = check_locator(settings); !status) return status;
  if (auto status = check_start_options(settings); !status) return status;
  if (auto status = check_numeric_limits(settings); !status) return status;
  if (auto status = check_admin_endpoints(properties); !status) return status;
  const bool copies_data = !settings.is_master() || settings.start.initialise_from_replica ||
                           !settings.arbiter.kind.empty() || !settings.first_role.empty();
  if (auto status = check_ice_properties(properties, copies_data); !status) return status;
  return check_discovery(settings.discovery);
}

void warn_of_suspicious_settings(const config::property_map& properties, const registry_settings& settings,
                                 std::vector<std::string>& warnings) {
  std::string lowercase_name = settings.replica_name;
  std::transform(lowercase_name.begin(), lowercase_name.end(), lowercase_name.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (lowercase_name == "master" && !settings.is_master() && settings.first_role.empty() &&
      settings.arbiter.kind.empty()) {
    warnings.push_back(fmt::format(
        "IceGrid.Registry.ReplicaName={} makes this replica a slave: only the one named exactly Master is the master",
        settings.replica_name));
  }
  if (const auto admin_endpoints = config::value_of(properties, "Ice.Admin.Endpoints");
      !admin_endpoints.empty() && config::value_of(properties, "Ice.Admin.InstanceName").empty()) {
    warnings.push_back(fmt::format("Ice.Admin.Endpoints={} has no effect, because Ice.Admin.InstanceName is not set",
                                   admin_endpoints));
  }
  const auto warn_of_unused_passwords = [&](const permission_settings& permissions, std::string_view prefix) {
    if (permissions.verifier.empty() || permissions.crypt_passwords.empty()) return;
    warnings.push_back(fmt::format(
        "IceGrid.Registry.{0}CryptPasswords={1} has no effect, because IceGrid.Registry.{0}PermissionsVerifier is set",
        prefix, permissions.crypt_passwords));
  };
  // Warn of a null verifier with the wrong instance name, such as `Other/NullPermissionsVerifier` in instance `Grid`.
  for (const auto* permissions : {&settings.client_permissions, &settings.admin_permissions}) {
    for (const auto& verifier : {permissions->verifier, permissions->ssl_verifier}) {
      const auto proxy = config::parse_proxy(verifier);
      if (!accepts_any_user(verifier) || proxy->category == settings.instance_name || !proxy->endpoints.empty()) {
        continue;
      }
      warnings.push_back(fmt::format(
          "the permissions verifier {} is not built into this registry (the built-in one is {}/{}); no user "
          "gets a session unless a server registers the verifier",
          verifier, settings.instance_name, proxy->name));
    }
  }
  warn_of_unused_passwords(settings.client_permissions, /*prefix=*/"");
  warn_of_unused_passwords(settings.admin_permissions, /*prefix=*/"Admin");
  if (settings.start.changes_directory && is_relative(settings.database.path)) {
    warnings.push_back(
        fmt::format("IceGrid.Registry.LMDB.Path={0} is relative and a daemon's working directory is /, so the database "
                    "is /{0}; give an absolute path, or --nochdir",
                    settings.database.path));
  }
  warn_if_log_is_lost(settings.start, settings.log, warnings);
}

void warn_of_insecure_settings(const config::property_map& properties, const registry_settings& settings,
                               std::vector<std::string>& warnings) {
  const auto client = resolved_endpoints(properties, settings.endpoints.client);
  const auto server = resolved_endpoints(properties, settings.endpoints.server);
  const auto internal = resolved_endpoints(properties, settings.endpoints.internal);
  if (is_exposed(client)) {
    for (const auto& [name, verifier] : {std::pair<std::string_view, const std::string&>{
                                             "AdminPermissionsVerifier", settings.admin_permissions.verifier},
                                         {"AdminSSLPermissionsVerifier", settings.admin_permissions.ssl_verifier}}) {
      if (!accepts_any_user(verifier)) continue;
      warnings.push_back(fmt::format(
          "IceGrid.Registry.{}={}: any user who can reach the client endpoints may administer this registry", name,
          verifier));
    }
  }
  if (is_exposed_without_tls(internal)) {
    warnings.push_back(
        fmt::format("IceGrid.Registry.Internal.Endpoints={}: any process that can reach these endpoints can run "
                    "programs on every node and replace all "
                    "registrations; use ssl, or -h with an address that only replicas and nodes can reach",
                    settings.endpoints.internal));
  }
  if (is_exposed(internal) && !is_exposed_without_tls(internal) &&
      config::value_of(properties, "IceSSL.VerifyPeer") == "0") {
    warnings.push_back(fmt::format(
        "IceSSL.VerifyPeer=0: certificates are not checked, so any process that can reach "
        "IceGrid.Registry.Internal.Endpoints={} can run programs on every node and replace all registrations",
        settings.endpoints.internal));
  }
  if (settings.dynamic_registration && is_exposed_without_tls(server)) {
    warnings.push_back(fmt::format(
        "IceGrid.Registry.Server.Endpoints={}: with IceGrid.Registry.DynamicRegistration, any process that can reach "
        "these endpoints can register and replace adapters",
        settings.endpoints.server));
  }
  if (is_exposed_without_tls(resolved_endpoints(properties, settings.endpoints.admin_session_manager))) {
    warnings.push_back(fmt::format(
        "IceGrid.Registry.AdminSessionManager.Endpoints={}: any process that can reach these endpoints may administer "
        "this registry under any user name; use ssl, or -h with an address that only routers can reach",
        settings.endpoints.admin_session_manager));
  }
  if (settings.http && !config::endpoint_text{"tcp", settings.http->host, {}}.is_loopback()) {
    warnings.push_back(fmt::format(
        "Muster.Registry.Http.Endpoint={}:{}: any user who can reach this endpoint can read metrics and health",
        settings.http->host, settings.http->port));
  }
  if (settings.require_replica_certificate_name &&
      std::any_of(internal.begin(), internal.end(),
                  [](const config::endpoint_text& endpoint) { return !endpoint.is_encrypted(); })) {
    warnings.push_back(fmt::format(
        "IceGrid.Registry.Internal.Endpoints={}: replicas that use an endpoint without TLS are refused, because "
        "IceGrid.Registry.RequireReplicaCertCN is set",
        settings.endpoints.internal));
  }
}

}  // namespace muster::grid::daemon
