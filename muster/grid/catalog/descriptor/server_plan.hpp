#pragma once

#include <cstdint>
#include <string>
#include <vector>

/// Replicas and nodes exchange these types, so their members are part of the wire format
/// (docs/internals/protocols/nodes.md).
namespace muster::grid::catalog::descriptor {

/// Describes a node's machine. The variables `${node.*}` and `Admin::getNodeInfo` take their values from it.
struct node_facts {
  std::string name{};
  std::string os{};
  std::string hostname{};
  std::string release{};
  std::string version{};
  std::string machine{};
  std::string data_directory{};  ///< an absolute path
  std::int32_t processors{1};
  std::int32_t processor_sockets{1};

  friend bool operator==(const node_facts&, const node_facts&) = default;
};

enum class activation_mode : std::uint8_t { manual, on_demand, always, session };

/// One line of a configuration file, without escapes. It is a comment if `name` begins with `#` and `value` is empty.
struct property {
  std::string name{};
  std::string value{};

  friend bool operator==(const property&, const property&) = default;
};

/// The configuration of a server or of one of its IceBox services.
struct communicator_plan {
  std::string service{};               ///< the service's name; empty for the server itself
  std::vector<property> properties{};  ///< if two have the same name, the later one wins

  friend bool operator==(const communicator_plan&, const communicator_plan&) = default;
};

struct adapter_plan {
  std::string id{};
  std::string name{};
  std::string replica_group{};
  bool has_server_lifetime{true};  ///< the server counts as active only while this adapter is active

  friend bool operator==(const adapter_plan&, const adapter_plan&) = default;
};

/// A Berkeley DB environment (`<dbenv>`) without a `home`. The node creates `dbs/<name>` in the server's directory.
struct database_plan {
  std::string name{};
  std::vector<property> properties{};  ///< the content of the environment's DB_CONFIG file

  friend bool operator==(const database_plan&, const database_plan&) = default;
};

/// The client session that has allocated a server.
struct server_owner {
  std::string session{};  ///< the session's user name, which becomes the value of `${session.id}`
  /// Each allocation gets a new number. The node stops the server when the number changes, so two allocations never
  /// share a process. 0 means that the server has no owner.
  std::uint64_t allocation{0};
};

/// Everything that a node needs to run one server. Templates, variables and property sets are expanded.
struct server_plan {
  std::string id{};
  std::string application{};
  std::string executable{};
  std::vector<std::string> options{};
  std::vector<std::string> environment{};  ///< `NAME=value`; the node expands `$NAME` for Ice programs
  std::string working_directory{};
  std::string user{};
  activation_mode activation{activation_mode::manual};
  std::int32_t activation_timeout_s{0};            ///< 0 means the node's IceGrid.Node.WaitTime
  std::int32_t deactivation_timeout_s{0};          ///< 0 means the node's IceGrid.Node.WaitTime
  std::int32_t ice_version{0};                     ///< 30603 for Ice 3.6.3; 0 means the node's Ice version
  bool registers_process{true};                    ///< the node waits for the server to register its `Ice::Process`
  std::vector<adapter_plan> adapters{};            ///< the adapters of the server and its services
  std::vector<communicator_plan> communicators{};  ///< the server first, then its services
  std::vector<database_plan> databases{};
  std::vector<std::string> logs{};
  std::uint64_t allocation{0};  ///< identifies the session's allocation of the server; 0 without session activation

  friend bool operator==(const server_plan&, const server_plan&) = default;
};

/// Whether a running server must restart when its plan changes. Only properties can change without a restart: the node
/// delivers them to the running server. But a change to an adapter's endpoints or a service's entry point needs a
/// restart, because Ice reads these properties only once. So does a change to how the node starts the program.
[[nodiscard]] bool needs_restart(const server_plan& before, const server_plan& after);

}  // namespace muster::grid::catalog::descriptor
