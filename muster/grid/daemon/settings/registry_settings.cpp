#include "muster/grid/daemon/settings/registry_settings.hpp"

#include <algorithm>

#include "muster/base/trim.hpp"
#include "muster/base/url.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/settings/arbiter_settings.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/process_properties.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"
#include "muster/grid/daemon/settings/settings_checks.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"

namespace muster::grid::daemon {
namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;

endpoint_settings read_endpoints(value_reader& reader) {
  return {
      .client = reader.text("IceGrid.Registry.Client.Endpoints"),
      .server = reader.text("IceGrid.Registry.Server.Endpoints"),
      .internal = reader.text("IceGrid.Registry.Internal.Endpoints"),
      .session_manager = reader.text("IceGrid.Registry.SessionManager.Endpoints"),
      .admin_session_manager = reader.text("IceGrid.Registry.AdminSessionManager.Endpoints"),
  };
}

database_settings read_database(value_reader& reader) {
  constexpr std::int64_t default_map_mib = 100;
  const std::int64_t map_mib = reader.number("IceGrid.Registry.LMDB.MapSize");
  database_settings out;
  out.path = reader.text("IceGrid.Registry.LMDB.Path");
  out.map_bytes = static_cast<std::uint64_t>(map_mib > 0 ? map_mib : default_map_mib) * mebibyte;
  out.map_bytes_max = reader.number_as<std::uint64_t>("Muster.Registry.LMDB.MapSizeMax") * mebibyte;
  if (!reader.is_set("Muster.Registry.LMDB.MapSizeMax")) out.map_bytes_max = std::max(out.map_bytes_max, out.map_bytes);
  out.map_warn_percent = reader.number_as<unsigned>("Muster.Registry.LMDB.MapWarnPercent");
  out.event_log_bytes_max = reader.number_as<std::uint64_t>("Muster.Registry.EventLogSizeMax") * mebibyte;
  return out;
}

session_settings read_sessions(value_reader& reader) {
  session_settings out;
  if (const auto timeout = reader.seconds("IceGrid.Registry.SessionTimeout"); timeout.count() > 0) {
    out.session_timeout = timeout;
  }
  out.node_session_timeout = reader.seconds("IceGrid.Registry.NodeSessionTimeout");
  out.replica_session_timeout = reader.seconds("IceGrid.Registry.ReplicaSessionTimeout");
  out.sessions_max = reader.number_as<std::size_t>("Muster.Registry.SessionsMax");
  out.observer_queue_max = reader.number_as<std::size_t>("Muster.Registry.ObserverQueueMax");
  out.observer_timeout = reader.milliseconds("Muster.Registry.ObserverTimeout");
  out.filters_clients = reader.boolean("IceGrid.Registry.SessionFilters");
  out.filters_administrators = reader.boolean("IceGrid.Registry.AdminSessionFilters");
  return out;
}

discovery_settings read_discovery(value_reader& reader) {
  discovery_settings out;
  out.enabled = reader.boolean("IceGrid.Registry.Discovery.Enabled");
  out.address = reader.text("IceGrid.Registry.Discovery.Address");
  if (out.address.empty()) {
    const std::string_view preference = reader.raw("Ice.PreferIPv6Address");
    const bool prefers_ipv6 = reader.raw("Ice.IPv4") == "0" || (!preference.empty() && preference != "0");
    out.address = prefers_ipv6 ? "ff15::1" : "239.255.0.1";
  }
  out.port = reader.number_as<std::uint16_t>("IceGrid.Registry.Discovery.Port");
  out.interface = reader.text("IceGrid.Registry.Discovery.Interface");
  out.endpoints = reader.text("IceGrid.Registry.Discovery.Endpoints");
  if (out.endpoints.empty()) {
    out.endpoints = fmt::format("udp -h \"{}\" -p {}", out.address, out.port);
    if (!out.interface.empty()) out.endpoints += fmt::format(" --interface \"{}\"", out.interface);
  }
  return out;
}

trace_settings read_trace(value_reader& reader) {
  return {
      .adapter = reader.number_as<int>("IceGrid.Registry.Trace.Adapter"),
      .admin = reader.number_as<int>("IceGrid.Registry.Trace.Admin"),
      .application = reader.number_as<int>("IceGrid.Registry.Trace.Application"),
      .discovery = reader.number_as<int>("IceGrid.Registry.Trace.Discovery"),
      .locator = reader.number_as<int>("IceGrid.Registry.Trace.Locator"),
      .node = reader.number_as<int>("IceGrid.Registry.Trace.Node"),
      .object = reader.number_as<int>("IceGrid.Registry.Trace.Object"),
      .replica = reader.number_as<int>("IceGrid.Registry.Trace.Replica"),
      .server = reader.number_as<int>("IceGrid.Registry.Trace.Server"),
      .session = reader.number_as<int>("IceGrid.Registry.Trace.Session"),
  };
}

replication_settings read_replication(value_reader& reader) {
  std::chrono::milliseconds silence_timeout = reader.milliseconds("Muster.Registry.MasterSilenceTimeout");
  if (const auto timeout = reader.seconds("IceGrid.Registry.ReplicaSessionTimeout"); timeout.count() > 0) {
    silence_timeout = std::min<std::chrono::milliseconds>(silence_timeout, timeout);
  }
  return {
      .acknowledge_timeout = reader.milliseconds("Muster.Registry.ReplicationTimeout"),
      .heartbeat_interval = reader.milliseconds("Muster.Registry.HeartbeatInterval"),
      .master_silence_timeout = silence_timeout,
      .discovery_timeout = reader.milliseconds("Muster.Registry.DiscoveryTimeout"),
      .active_slaves_min = reader.number_as<std::size_t>("Muster.Registry.MinActiveSlaves"),
      .slaves_max = reader.number_as<std::size_t>("Muster.Registry.SlavesMax"),
      .log_changes_max = reader.number_as<std::uint64_t>("Muster.Registry.Log.MaxChanges"),
      .log_bytes_max = reader.number_as<std::uint64_t>("Muster.Registry.Log.MaxBytes"),
      .snapshot_chunk_bytes = reader.number_as<std::uint64_t>("Muster.Registry.SnapshotChunkBytes"),
      .in_flight_bytes_max = reader.number_as<std::uint64_t>("Muster.Registry.InFlightBytesMax"),
      .batch_changes_max = reader.number_as<std::size_t>("Muster.Registry.BatchMax"),
      .takeover_timeout = reader.milliseconds("Muster.Registry.TakeoverTimeout"),
      .bootstraps_alone = reader.boolean("Muster.Registry.FoundAlone"),
  };
}

request_settings read_requests(value_reader& reader) {
  return {
      .probe_timeout = reader.milliseconds("Muster.Registry.ProbeTimeout"),
      .verifier_timeout = reader.milliseconds("Muster.Registry.VerifierTimeout"),
      .forward_timeout = reader.milliseconds("Muster.Registry.ForwardTimeout"),
      .changes_waiting_max = reader.number_as<std::size_t>("Muster.Registry.ChangesWaitingMax"),
  };
}

std::optional<http_settings> read_http(value_reader& reader) {
  const std::string endpoint = reader.text("Muster.Registry.Http.Endpoint");
  if (endpoint.empty()) return std::nullopt;
  auto parsed = parse_host_port(endpoint);
  if (!parsed) return std::nullopt;  // cannot happen: `reader.text` returns only valid values
  http_settings http{std::move(parsed->host), parsed->port, reader.boolean("Muster.Registry.Http.Tls")};
  for (const auto& name : reader.list("Muster.Registry.Http.Hosts")) {
    http.host_names.push_back(name.substr(0, name.find(':')));
  }
  http.url = trim_back(reader.text("Muster.Registry.Http.Url"), "/");
  return http;
}

std::string read_authority_file(value_reader& reader) {
  const std::string file{reader.raw("IceSSL.CAs")};
  const std::string folder{reader.raw("IceSSL.DefaultDir")};
  return file.empty() || file.starts_with('/') || folder.empty() ? file : folder + '/' + file;
}

severity parse_level(std::string_view name) {
  for (const severity level : {severity::trace, severity::debug, severity::warning, severity::error}) {
    if (to_string(level) == name) return level;
  }
  return severity::info;
}

log_settings read_log(value_reader& reader) {
  const auto is_on = [&](std::string_view name) {
    const std::string_view value = reader.raw(name);
    return !value.empty() && value != "0";
  };
  log_settings out;
  out.level = parse_level(reader.text("Muster.Log.Level"));
  out.file = reader.raw("Ice.LogFile");
  if (is_on("Ice.UseSystemdJournal")) {
    out.target = log_target::journal;
  } else if (is_on("Ice.UseSyslog")) {
    out.target = log_target::syslog;
  } else if (!out.file.empty()) {
    out.target = log_target::file;
  }
  out.file_bytes_max = static_cast<std::uint64_t>(std::max<std::int64_t>(0, reader.number("Ice.LogFile.SizeMax")));
  out.archives_max = reader.number_as<std::size_t>("Muster.Log.ArchivesMax");
  out.syslog_facility = parse_syslog_facility(reader.raw("Ice.SyslogFacility")).value_or(out.syslog_facility);
  out.output_file = reader.raw("Ice.StdOut");
  out.error_file = reader.raw("Ice.StdErr");
  out.program = reader.raw("Ice.ProgramName");
  if (out.program.empty()) out.program = "muster";
  return out;
}

}  // namespace

result<log_settings> read_log_settings(const config::property_map& properties) {
  value_reader reader{properties};
  auto out = read_log(reader);
  if (!reader.outcome()) return fail(reader.outcome().error());
  return out;
}

result<settings_with_warnings> read_registry_settings(const config::property_map& properties,
                                                      const start_options& start) {
  settings_with_warnings out;
  if (auto status = check_properties(properties, daemon_kind::registry, out.warnings); !status) {
    return fail(status.error());
  }

  value_reader reader{properties};
  registry_settings& settings = out.settings;
  settings.instance_name = reader.text("IceGrid.InstanceName");
  settings.replica_name = reader.text("IceGrid.Registry.ReplicaName");
  settings.endpoints = read_endpoints(reader);
  settings.database = read_database(reader);
  settings.sessions = read_sessions(reader);
  settings.dynamic_registration = reader.boolean("IceGrid.Registry.DynamicRegistration");
  settings.discovery = read_discovery(reader);
  settings.client_permissions = {reader.text("IceGrid.Registry.PermissionsVerifier"),
                                 reader.text("IceGrid.Registry.SSLPermissionsVerifier"),
                                 reader.text("IceGrid.Registry.CryptPasswords")};
  settings.admin_permissions = {reader.text("IceGrid.Registry.AdminPermissionsVerifier"),
                                reader.text("IceGrid.Registry.AdminSSLPermissionsVerifier"),
                                reader.text("IceGrid.Registry.AdminCryptPasswords")};
  settings.user_accounts = reader.text("IceGrid.Registry.UserAccounts");
  settings.default_templates = reader.text("IceGrid.Registry.DefaultTemplates");
  settings.require_replica_certificate_name = reader.boolean("IceGrid.Registry.RequireReplicaCertCN");
  settings.require_node_certificate_name = reader.boolean("IceGrid.Registry.RequireNodeCertCN");
  settings.server_endpoints_require_role = reader.boolean("Muster.Registry.Server.RequireRole");
  settings.trace = read_trace(reader);
  settings.locator = read_locator(properties);
  settings.replication = read_replication(reader);
  settings.requests = read_requests(reader);
  settings.http = read_http(reader);
  settings.access = {reader.text("Muster.Registry.Http.Tokens"), reader.text("Muster.Registry.Http.Anonymous"),
                     reader.text("Muster.Registry.FirstTokenFile"), read_authority_file(reader)};
  settings.log = read_log(reader);
  settings.start = start;
  const auto services = read_service_settings(reader);
  if (!services) return fail(services.error());
  settings.services = *services;
  settings.master_names = reader.list("Muster.Registry.MasterNames");
  settings.first_role = reader.text("Muster.Registry.FirstRole");
  settings.requires_roles = reader.boolean("Muster.Tls.RequireRoles");
  settings.accepts_deployments = reader.boolean("Muster.Registry.Deployments");
  settings.icegrid_locator = reader.text("Muster.Registry.IceGrid.Locator");
  if (auto status = reader.outcome(); !status) return fail(status.error());

  if (const auto& text = settings.icegrid_locator; !text.empty()) {
    const auto proxy = config::parse_proxy(text);
    if (!proxy || proxy->endpoints.empty() || proxy->name != "Locator") {
      return fail(errc::invalid_argument,
                  "Muster.Registry.IceGrid.Locator={}: expected <instance>/Locator:tcp -h HOST -p PORT", text);
    }
  }
  if (auto status = check_anonymous_right("Muster.Registry.Http.Anonymous", settings.access.anonymous_right); !status) {
    return fail(status.error());
  }
  if (const auto& role = settings.first_role; !role.empty() && role != "master" && role != "slave") {
    return fail(errc::invalid_argument, "Muster.Registry.FirstRole={}: expected master or slave", role);
  }
  if (const auto url = reader.raw("Muster.Registry.Http.Url"); !url.empty() && !split_url(url)) {
    return fail(errc::invalid_argument, "Muster.Registry.Http.Url={}: expected a URL such as https://grid.example",
                url);
  }
  if (settings.http && settings.http->uses_tls && !reader.is_set("IceSSL.CertFile")) {
    return fail(errc::invalid_argument,
                "Muster.Registry.Http.Tls=1: the replica has no certificate; set IceSSL.CertFile");
  }
  if (auto status = resolve_instance_name(settings); !status) return fail(status.error());
  const auto arbiter = read_arbiter_settings(reader, settings.instance_name);
  if (!arbiter) return fail(arbiter.error());
  settings.arbiter = *arbiter;
  if (auto status = check_settings(properties, settings); !status) return fail(status.error());
  warn_of_suspicious_settings(properties, settings, out.warnings);
  if (start.warns_of_security) warn_of_insecure_settings(properties, settings, out.warnings);
  return out;
}

}  // namespace muster::grid::daemon
