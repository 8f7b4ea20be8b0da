#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/agent_settings.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::daemon {

struct node_trace_settings {
  int activator{};
  int adapter{};
  int replica{};
  int server{};
  friend bool operator==(const node_trace_settings&, const node_trace_settings&) = default;
};

/// The rights that the machine's owner grants to deployed programs.
struct program_rights {
  std::string default_user{};
  std::string environment_folder{};  ///< any program may use an environment file in this directory

  friend bool operator==(const program_rights&, const program_rights&) = default;
};

/// All settings of a node, validated and with the defaults filled in. Paths are as configured, so they may be relative.
struct node_settings {
  std::string name;
  std::string instance_name;
  /// IceGrid.Node.Endpoints. Muster's node does not listen, so only their protocols matter: if all are ssl or wss, the
  /// node connects to replicas only with TLS.
  std::string endpoints;
  std::string data_directory;
  std::string output_directory;  ///< if empty, servers share the node's standard output and error
  bool redirects_error_to_output{};
  std::chrono::seconds wait_time{};  ///< default activation and deactivation timeout of servers
  /// How long a failed server stays disabled. Zero: not at all. Negative: until an administrator enables it.
  std::chrono::seconds disable_on_failure{};
  config::property_map properties_override;  ///< properties for all servers; they override those in the descriptors
  bool allows_endpoints_override{};          ///< an active server's adapter may register again with other endpoints
  bool allows_root{};                        ///< servers may run as root
  std::int32_t processor_sockets{};          ///< 0: the node counts the machine's CPU sockets
  std::string user_account_mapper;           ///< proxy of an IceGrid::UserAccountMapper; may be empty
  std::string user_accounts;        ///< a file that maps users to OS accounts; empty if `user_account_mapper` is set
  std::string servers_ready_token;  ///< if set, the node prints "<token> ready" when its servers are installed
  locator_settings locator;         ///< how to find the replicas; may be empty only if `registry` is set
  /// The IceLocatorDiscovery properties that servers inherit, so that they find the same replicas as the node.
  config::property_map discovery;
  node_trace_settings trace;
  log_settings log;
  std::optional<registry_settings> registry;  ///< present if IceGrid.Node.CollocateRegistry=1
  std::optional<agent_settings> agent{};
  bool runs_programs{true};
  bool starts_without_replica{false};
  std::uint64_t output_bytes_max{};       ///< the size limit for each file in `output_directory`; 0 means no limit
  std::chrono::seconds data_kept_time{};  ///< how long the data of removed servers is kept; 0 means not at all
  program_rights programs{};
  std::optional<host_and_port> local_locator{};

  friend bool operator==(const node_settings&, const node_settings&) = default;
};

struct node_settings_with_warnings {
  node_settings settings;
  std::vector<std::string> warnings;  ///< one sentence each; includes the collocated registry's warnings
};

/// Validates all properties of a node and of its collocated registry, by the rules of `read_registry_settings`.
[[nodiscard]] result<node_settings_with_warnings> read_node_settings(const config::property_map& properties,
                                                                     const start_options& start = {});

}  // namespace muster::grid::daemon
