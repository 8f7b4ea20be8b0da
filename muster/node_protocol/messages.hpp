#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/error.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/strong.hpp"
#include "muster/base/uuid.hpp"
#include "muster/catalog/encoded_proxy.hpp"
#include "muster/descriptor/server_plan.hpp"
#include "muster/node_protocol/inspection.hpp"

/// The messages between a node and a replica: docs/protocols/nodes.md. The order of members and of alternatives is the
/// wire format.
namespace muster::node_protocol {

inline constexpr std::uint32_t version_oldest = 1;
inline constexpr std::uint32_t version_newest = 2;

/// A *link* is one connection, which the node opened. It carries at most one session, and delivers messages in order
/// until it closes. Each side numbers its own links and never uses a number again.
using link_id = strong<struct link_tag, std::uint64_t>;

/// How up to date a replica's copy of the database is. A term is a numbered period with one master, and `serial`
/// numbers the changes.
struct position {
  uuid database{};
  std::uint64_t term{0};
  std::uint64_t serial{0};

  friend bool operator==(const position&, const position&) = default;
};

struct replica_address {
  std::string name{};
  catalog::encoded_proxy internal{};  ///< only its endpoints matter: they are the replica's internal endpoints

  friend bool operator==(const replica_address&, const replica_address&) = default;
};

/// In the order of `IceGrid::ServerState`.
enum class server_state : std::uint8_t {
  inactive,
  activating,
  activation_timed_out,
  active,
  deactivating,
  destroying,
  destroyed,
};

struct active_adapter {
  std::string id{};
  catalog::encoded_proxy proxy{};

  friend bool operator==(const active_adapter&, const active_adapter&) = default;
};

struct server_status {
  std::string id{};
  server_state state{server_state::inactive};  ///< `destroyed`: the node has forgotten the server
  std::int32_t pid{0};
  bool is_enabled{true};
  bool starts_on_demand{false};            ///< its activation mode lets a locate request start it
  duration activation_timeout{};           ///< the descriptor's timeout, or else the node's default
  duration deactivation_timeout{};         ///< likewise
  std::vector<active_adapter> adapters{};  ///< the registered ones; none once the server deactivates

  friend bool operator==(const server_status&, const server_status&) = default;
};

/// The load averages of 1, 5 and 15 minutes, not divided by the number of processors.
using load_averages = std::array<float, 3>;

// --- From a node to a replica ---

/// The first message on a link. The replica answers with `welcome` or `refusal`.
struct hello {
  std::uint32_t oldest_version{version_oldest};
  std::uint32_t newest_version{version_newest};
  uuid incarnation{};  ///< new with each start of the node
  descriptor::node_facts facts{};
  load_averages load{};
};

/// The servers that have changed. The first report of a session has all servers, and makes the node active at that
/// replica.
struct report {
  std::vector<server_status> servers{};
};

/// The answer to `ping`.
struct pong {
  load_averages load{};
};

/// The node asks this replica to tell it which servers to run, or cancels that. The replica answers a subscription with
/// a complete `assignment`, and then sends a further `assignment` for each change.
struct subscription {
  bool is_wanted{true};
};

/// The node has carried out an assignment: it has stopped the servers that had to stop, and has written the files of
/// new and changed servers.
struct applied {
  std::uint64_t number{0};              ///< `assignment::number`
  std::vector<std::string> failures{};  ///< a message for each server that could not be installed
};

/// The answer to a `request`. The node sends it after the report of the changes that the request has caused.
struct reply {
  std::uint64_t request{0};        ///< `request::id`
  std::optional<error> failure{};  ///< `not_found`: no such server or adapter; see each command for other codes
  inspection_result content{};     ///< the result of `inspect`
};

[[nodiscard]] inline reply make_reply(std::uint64_t request_id, const result<inspection_result>& outcome) {
  return outcome ? reply{request_id, std::nullopt, *outcome} : reply{request_id, outcome.error()};
}

using to_replica = std::variant<hello, report, pong, subscription, applied, reply>;

// --- From a replica to a node ---

/// The replica closes the link afterwards.
struct refusal {
  /// `already_exists` means that a live node has the name. `unavailable` means that the node should try again. Other
  /// codes include `incompatible` and `permission_denied`.
  error reason{};
};

/// Sent when the role, the term or the active replicas change. The node does not answer it.
struct replica_status {
  bool is_master{false};
  position log_position{};
  std::vector<replica_address> replicas{};  ///< the active ones
};

struct welcome {
  std::uint32_t version{version_newest};
  std::string replica{};
  duration session_timeout{};  ///< each side closes the link after a silence of this length; zero: never
  replica_status status{};
};

/// Sent at least three times per session timeout, and at least every 5 s.
struct ping {
  position log_position{};
};

/// A server, or one service of it, that an administrator has removed from the node.
struct removal {
  std::string server{};
  std::string service{};  ///< empty: the whole server
};

/// The servers that the node should have.
struct assignment {
  std::uint64_t number{0};  ///< counts up within a session
  position log_position{};
  bool is_complete{false};                         ///< true: the node drops all servers that `servers` lacks
  std::vector<descriptor::server_plan> servers{};  ///< new and changed ones
  std::vector<std::string> dropped{};              ///< the node stops and forgets them, and keeps their data
  /// The node deletes the data of these servers and services. Only a master fills this list, and only from changes that
  /// it has committed itself.
  std::vector<removal> removed{};
};

/// Sent before an assignment that lists these servers as `dropped`, if an administrator's change is removing them. A
/// node normally warns that it keeps the data of a dropped server; this notice postpones that warning. A later
/// assignment lists the servers as `removed` if the change succeeds, or as `dropped` again if it fails.
struct removal_notice {
  static constexpr std::uint32_t since_version = 2;

  std::vector<std::string> servers{};
};

/// Starts the server if its activation mode allows that. Answered when the adapter has registered. Fails with
/// `unavailable` or `timed_out`.
struct activate_adapter {
  std::string server{};
  std::string adapter{};
};

/// Answered when the server is active. Fails with `conflict` if it is already active, with `unavailable` if it cannot
/// start, or with `timed_out`.
struct start_server {
  std::string server{};
};

/// Answered when the process has ended. Fails with `conflict` if the server does not run.
struct stop_server {
  std::string server{};
};

/// Fails with `invalid_argument` if no signal has this name or number.
struct signal_server {
  std::string server{};
  std::string signal{};
};

/// Answered when the node has stored the setting.
struct enable_server {
  std::string server{};
  bool is_enabled{true};
};

/// A null proxy removes the registration. Fails with `already_exists` if the server is active and has registered the
/// adapter with other endpoints, unless IceGrid.Node.AllowEndpointsOverride is set.
struct register_adapter {
  std::string server{};  ///< empty: the running server that has this adapter
  std::string adapter{};
  catalog::encoded_proxy proxy{};
};

struct register_process {
  std::string server{};
  catalog::encoded_proxy proxy{};
};

/// Answered immediately, after a `pong` with the current load.
struct ping_node {};

/// Answered immediately, without waiting for the node's servers to stop.
struct shut_down_node {};

/// Answered with an `inspection_result`. It starts no server.
struct inspect {
  std::string server{};  ///< empty: the node itself
  inspection content{};
};

using command = std::variant<activate_adapter, start_server, stop_server, signal_server, enable_server,
                             register_adapter, register_process, ping_node, shut_down_node, inspect>;

/// The node answers each request with one `reply`.
struct request {
  std::uint64_t id{0};
  command content{};
};

using to_node = std::variant<refusal, welcome, replica_status, ping, assignment, request, removal_notice>;

}  // namespace muster::node_protocol
