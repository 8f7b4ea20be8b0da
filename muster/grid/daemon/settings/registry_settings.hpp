#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/config/arbiter_options.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/service_settings.hpp"

namespace muster::grid::daemon {

/// As in IceGrid, the replica with exactly this name is the master, until the role is handed over.
inline constexpr std::string_view master_replica_name = "Master";

/// Endpoints in Ice's syntax, already validated. If a string is empty, its adapter is not opened.
struct endpoint_settings {
  std::string client;                 ///< IceGrid.Registry.Client.Endpoints; never empty
  std::string server;                 ///< IceGrid.Registry.Server.Endpoints; never empty
  std::string internal;               ///< IceGrid.Registry.Internal.Endpoints; never empty
  std::string session_manager;        ///< IceGrid.Registry.SessionManager.Endpoints
  std::string admin_session_manager;  ///< IceGrid.Registry.AdminSessionManager.Endpoints
  friend bool operator==(const endpoint_settings&, const endpoint_settings&) = default;
};

struct database_settings {
  std::string path;                     ///< as configured: it may be relative, and the directory may not exist yet
  std::uint64_t map_bytes{};            ///< initial size of LMDB's memory map
  std::uint64_t map_bytes_max{};        ///< the map grows automatically up to this size; at least `map_bytes`
  unsigned map_warn_percent{};          ///< warn when the map (at its largest size) or the disk is this full
  std::uint64_t event_log_bytes_max{};  ///< 0 turns the event log off
  friend bool operator==(const database_settings&, const database_settings&) = default;
};

struct session_settings {
  std::optional<std::chrono::seconds> session_timeout;  ///< unset: a session lasts until its connection closes
  std::chrono::seconds node_session_timeout{};          ///< zero: a session lasts until its connection closes
  std::chrono::seconds replica_session_timeout{};
  std::size_t sessions_max{};
  bool filters_clients{};         ///< make Glacier2 routers limit the objects that a client session may call
  bool filters_administrators{};  ///< like `filters_clients`, for administrative sessions
  std::size_t observer_queue_max{};
  std::chrono::milliseconds observer_timeout{};
  friend bool operator==(const session_settings&, const session_settings&) = default;
};

/// Where the replica answers the multicast look-ups of IceLocatorDiscovery.
struct discovery_settings {
  bool enabled{};
  std::string address;
  std::uint16_t port{};
  std::string interface;
  std::string endpoints;  ///< as configured, or built from `address`, `port` and `interface`
  friend bool operator==(const discovery_settings&, const discovery_settings&) = default;
};

/// How users are checked before they get a session. If all three fields are empty, no user gets one.
struct permission_settings {
  std::string verifier;         ///< proxy of a Glacier2::PermissionsVerifier
  std::string ssl_verifier;     ///< proxy of a Glacier2::SSLPermissionsVerifier
  std::string crypt_passwords;  ///< a file with lines `user hash`; used if `verifier` is empty
  friend bool operator==(const permission_settings&, const permission_settings&) = default;
};

struct trace_settings {
  int adapter{};
  int admin{};
  int application{};
  int discovery{};
  int locator{};
  int node{};
  int object{};
  int replica{};
  int server{};
  int session{};
  friend bool operator==(const trace_settings&, const trace_settings&) = default;
};

/// How a replica or a node finds the replicas.
struct locator_settings {
  std::string default_locator;   ///< Ice.Default.Locator
  bool uses_discovery_plugin{};  ///< IceLocatorDiscovery is loaded
  /// IceLocatorDiscovery.InstanceName, or IceGrid.InstanceName if that is not set. Empty if neither is set.
  std::string discovery_instance;
  friend bool operator==(const locator_settings&, const locator_settings&) = default;
};

struct replication_settings {
  /// The master waits this long for a slave to acknowledge a change. A slower slave becomes inactive: the master stops
  /// waiting for it.
  std::chrono::milliseconds acknowledge_timeout{};
  std::chrono::milliseconds heartbeat_interval{};
  /// A slave searches for another master when its master is silent for this time. At most ReplicaSessionTimeout.
  std::chrono::milliseconds master_silence_timeout{};
  std::chrono::milliseconds discovery_timeout{};  ///< how long a replica waits when it asks the others for their state
  std::size_t active_slaves_min{};                ///< the master refuses changes while fewer slaves are active
  std::size_t slaves_max{};
  std::uint64_t log_changes_max{};  ///< changes kept so that slaves can catch up
  std::uint64_t log_bytes_max{};
  std::uint64_t snapshot_chunk_bytes{};
  std::uint64_t in_flight_bytes_max{};  ///< bytes that may wait to be sent to one peer
  std::size_t batch_changes_max{};      ///< the maximum number of changes in one commit
  std::chrono::milliseconds takeover_timeout{};
  bool bootstraps_alone{};
  friend bool operator==(const replication_settings&, const replication_settings&) = default;
};

struct request_settings {
  std::chrono::milliseconds probe_timeout{};     ///< for addObject, which asks the object for its type
  std::chrono::milliseconds verifier_timeout{};  ///< for calls to permissions verifiers and Glacier2 routers
  std::chrono::milliseconds forward_timeout{};   ///< for registrations that a slave forwards to the master
  std::size_t changes_waiting_max{};             ///< at most this many changes may await their commit
  friend bool operator==(const request_settings&, const request_settings&) = default;
};

struct http_settings {
  std::string host;  ///< a literal address or a host name
  std::uint16_t port{};
  bool uses_tls{};
  std::vector<std::string> host_names{};  ///< further names under which clients call /api/
  std::string url{};                      ///< the URL for browsers, if it differs from the endpoint
  friend bool operator==(const http_settings&, const http_settings&) = default;
};

/// Who may use the HTTP API (/api/). Even a master without an HTTP server needs these settings, for the changes that
/// its slaves forward.
struct access_settings {
  std::string token_file;
  std::string anonymous_right;
  std::string first_token_file{};  ///< if the database has no token, a new admin token is written here
  std::string authority_file{};    ///< the path of IceSSL.CAs, which is passed on to commands on this machine
  friend bool operator==(const access_settings&, const access_settings&) = default;
};

enum class log_target { standard_error, file, syslog, journal };

struct log_settings {
  severity level{severity::info};
  log_target target{log_target::standard_error};
  std::string file;                ///< for `log_target::file`
  std::string program;             ///< Ice.ProgramName, or "muster"
  std::uint64_t file_bytes_max{};  ///< the file is archived at this size; 0 means never
  std::size_t archives_max{};      ///< the number of archived files to keep; 0 keeps all
  int syslog_facility{1};          ///< the facility's number in RFC 5424
  std::string output_file{};       ///< Ice.StdOut
  std::string error_file{};        ///< Ice.StdErr
  friend bool operator==(const log_settings&, const log_settings&) = default;
};

/// Command-line options that affect only this start of the process.
struct start_options {
  bool warns_of_security{true};  ///< --nowarn turns this off
  bool read_only{};
  bool force{};  ///< start as master even if another replica has a higher term or more changes
  std::optional<std::string> initialise_from_replica{};  ///< copy the database of the replica with this name
  /// Recovery options of the command line that have been cleared above, because they have already had their effect.
  std::vector<std::string> spent_options{};
  bool changes_directory{};        ///< the process is a daemon, and its working directory becomes /
  bool closes_file_descriptors{};  ///< the process is a daemon, and closes standard error
  friend bool operator==(const start_options&, const start_options&) = default;
};

/// All settings of a replica, validated and with the defaults filled in.
struct registry_settings {
  std::string instance_name;
  std::string replica_name;
  endpoint_settings endpoints;
  database_settings database;
  session_settings sessions;
  bool dynamic_registration{};
  discovery_settings discovery;
  permission_settings client_permissions;
  permission_settings admin_permissions;
  std::string user_accounts;                ///< a file that maps the users in descriptors to OS accounts; may be empty
  std::string default_templates;            ///< an XML file; may be empty
  bool require_replica_certificate_name{};  ///< the common name in a replica's certificate must be the replica's name
  bool require_node_certificate_name{};     ///< the common name in a node's certificate must be the node's name
  bool server_endpoints_require_role{};
  trace_settings trace;
  locator_settings locator;
  replication_settings replication;
  request_settings requests;
  std::optional<http_settings> http;
  access_settings access;
  log_settings log;
  start_options start;
  service_settings services{};
  std::vector<std::string> master_names{};  ///< with RequireReplicaCertCN: the replicas that may act as master
  arbiter::options arbiter{};
  std::string first_role{};    ///< the role at the first start: `master`, `slave`, or empty if `replica_name` decides
  bool requires_roles{false};  ///< a peer's certificate must be issued for that peer's role
  bool accepts_deployments{true};
  std::string icegrid_locator{};  ///< IceGrid's locator; empty except during a migration from IceGrid

  /// Whether the replica is configured as the master. `published_state::role` is its current role.
  [[nodiscard]] bool is_master() const {
    return first_role.empty() ? replica_name == master_replica_name : first_role == "master";
  }
  friend bool operator==(const registry_settings&, const registry_settings&) = default;
};

/// The settings, and warnings for the operator. A warning does not prevent the start. Each warning is one sentence,
/// which names the property and its effect.
struct settings_with_warnings {
  registry_settings settings;
  std::vector<std::string> warnings;
};

/// Reads the log settings, such as Muster.Log.Level and Ice.LogFile, for any subcommand of `muster`. An invalid value
/// gives the same error as in `read_registry_settings`.
[[nodiscard]] result<log_settings> read_log_settings(const config::property_map& properties);

/// Validates all properties of the registry. Opens no file or endpoint.
///
/// - An invalid value gives `invalid_argument`. The message names the property, its value and the allowed values.
/// - An unknown `IceGrid.*` or `Muster.*` name gives `invalid_argument`. The message suggests a similar known name.
///   A warning would not be enough, because the misspelt property may be a security setting.
/// - A property of a node, or an IceGrid property that has no effect in Muster, gives a warning.
/// - Properties of other subsystems (`Ice.`, `IceSSL.` …) are ignored unless the registry needs them.
[[nodiscard]] result<settings_with_warnings> read_registry_settings(const config::property_map& properties,
                                                                    const start_options& start = {});

}  // namespace muster::grid::daemon
