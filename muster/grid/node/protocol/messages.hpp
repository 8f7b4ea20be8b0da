#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/error.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/strong.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/node/protocol/inspection.hpp"
#include "muster/grid/trust/revocations.hpp"

/// The messages between a node and a replica; see docs/internals/protocols/nodes.md. The order of the struct members
/// and variant alternatives in this file defines the wire format.
namespace muster::grid::node::protocol {

/// The versions of the protocol in which this release holds a session.
inline constexpr std::uint32_t version_oldest = 9;
inline constexpr std::uint32_t version_with_unreached = 10;
inline constexpr std::uint32_t version_with_log_notice = 10;
inline constexpr std::uint32_t version_newest = 10;
/// The releases that speak only versions before `version_oldest`, for `old_peer_refusal`.
inline constexpr std::string_view releases_before_oldest_version = "0.7.0 or earlier";

/// The time within which a node finds a replica that has begun to serve. A starting replica waits this long for its
/// nodes before it treats them as down, or is promoted.
inline constexpr duration arrival_time = std::chrono::seconds{5};

/// A *link* is one connection that a node has opened to a replica. It carries at most one session, and delivers
/// messages in order until it closes. Each side numbers its own links and never uses a number again.
using link_id = strong<struct link_tag, std::uint64_t>;

/// How up to date a replica's copy of the database is. A term is a numbered period with one master, and `serial`
/// numbers the changes.
struct position {
  uuid database{};
  std::uint64_t term{0};
  std::uint64_t serial{0};

  friend bool operator==(const position&, const position&) = default;
};

/// One term in the history of a replica's database.
struct term_start {
  std::uint64_t number{0};
  uuid id{};
  std::uint64_t first_serial{0};
  bool is_begun_by_copy{false};  ///< this term began on a restored or cloned database, without `--force`
  bool is_replicated{false};     ///< at least one change of this term has reached a second replica

  friend bool operator==(const term_start&, const term_start&) = default;
};

/// The part of its grid's history that a node has seen.
struct known_history {
  std::vector<term_start> terms{};
  std::uint64_t serial{0};

  friend bool operator==(const known_history&, const known_history&) = default;
};

struct replica_address {
  std::string name{};
  catalog::encoded_proxy internal{};  ///< carries the replica's internal endpoints; the rest of the proxy is unused

  friend bool operator==(const replica_address&, const replica_address&) = default;
};

/// A replica that belongs to the grid, whether it runs or not.
struct member {
  replica_address address{};
  catalog::encoded_proxy client{};  ///< carries the endpoints of its locator; null if they are unknown

  friend bool operator==(const member&, const member&) = default;
};

/// The state of a server. The values are in the order of `IceGrid::ServerState`.
enum class server_state : std::uint8_t {
  inactive,
  activating,
  activation_timed_out,
  active,
  deactivating,
  destroying,
  destroyed,
};

inline constexpr auto server_state_names = std::to_array<std::string_view>(
    {"inactive", "activating", "activation-timed-out", "active", "deactivating", "destroying", "destroyed"});
[[nodiscard]] constexpr std::string_view to_string(server_state state) {
  return server_state_names.at(static_cast<std::size_t>(state));
}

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
  bool starts_on_demand{false};            ///< the server's activation mode lets a locate request start it
  duration activation_timeout{};           ///< the descriptor's timeout, or else the node's default
  duration deactivation_timeout{};         ///< the descriptor's timeout, or else the node's default
  std::vector<active_adapter> adapters{};  ///< the registered adapters; empty once the server begins to deactivate
  // The other members are encoded at the end of the `report`.
  server_condition condition{};
  chosen_port port{};
  check_warning warning{};
  unexpected_exits ends{};

  friend bool operator==(const server_status&, const server_status&) = default;
};

/// The load averages of 1, 5 and 15 minutes, not divided by the number of processors.
using load_averages = std::array<float, 3>;

// --- From a node to a replica ---

/// The first message that a node sends on a connection. The replica answers with `welcome` or `refusal`.
struct hello {
  /// A node offers every version, so that a replica that is too old answers with its name. The node then refuses it.
  std::uint32_t oldest_version{1};
  std::uint32_t newest_version{version_newest};
  uuid incarnation{};  ///< a random id that the node picks at each start
  catalog::descriptor::node_facts facts{};
  load_averages load{};
};

/// The servers whose status has changed. The first report of a session lists all servers. After that first report, the
/// replica treats the node as active.
struct report {
  std::vector<server_status> servers{};
  node_condition node{};     ///< the node's own version and health
  bool runs_programs{true};  ///< whether the node may run programs
};

/// The answer to `ping`.
struct pong {
  load_averages load{};
};

/// Asks the replica which servers the node should run. The replica answers with a complete `assignment`, and then sends
/// a further `assignment` for each change.
struct subscription {
  bool is_wanted{true};  ///< false cancels the subscription
};

/// The node has carried out an assignment: it has stopped the servers that had to stop, and has written the files of
/// new and changed servers. Assignments may be confirmed in any order.
struct applied {
  std::uint64_t number{0};              ///< the number of the `assignment` that this message confirms
  std::vector<std::string> failures{};  ///< a message for each server that could not be installed or updated
};

/// The answer to a `request`. If the request has changed a server's status, the node sends a `report` before the reply.
struct reply {
  std::uint64_t request{0};        ///< the id of the `request` that this message answers
  std::optional<error> failure{};  ///< `not_found`: no such server or adapter; see each command for other codes
  inspection_result content{};     ///< the result of `inspect`
};

[[nodiscard]] inline reply make_reply(std::uint64_t request_id, const result<inspection_result>& outcome) {
  return outcome ? reply{request_id, std::nullopt, *outcome} : reply{request_id, outcome.error()};
}

/// The node's process is being replaced, and its servers keep running. The replica closes the link, and holds requests
/// for the node until it is back.
struct reload_notice {};

/// A message between an agent and a replica, in either direction; see `muster/grid/services/agents`. A replica sends
/// one only to a node that has sent one.
struct agent_data {
  bytes content{};
};

/// Reports a problem: the node has reached a replica of another grid, a stale master, or a stale replica that runs on a
/// restored or cloned database. The node tells that replica and those of its own grid, and repeats the message while
/// the problem lasts.
struct problem_report {
  std::string text{};  ///< describes the problem and its fix for the operator; empty clears the problem
};

/// The names under which clients find a server.
struct server_names {
  std::string application{};
  std::vector<catalog::descriptor::adapter_plan> adapters{};
  std::vector<catalog::encoded_proxy> objects{};         ///< the well-known objects of its adapters and their groups
  std::vector<catalog::descriptor::property> service{};  ///< its properties `Muster.Service.*`

  friend bool operator==(const server_names&, const server_names&) = default;
};

/// Tells a replica which changes the node has seen and the replica lacks. Each message replaces the previous one of the
/// session.
struct missing_changes {
  static constexpr std::size_t names_max = 20;

  known_history history{};  ///< the node's history; empty if the replica has all its changes and its last term
  /// The node's servers that are affected by the changes that the replica lacks; at most `names_max`.
  std::vector<std::string> changed_servers{};
  /// The servers for which the node keeps the version that a former master deployed, because the current master lacks
  /// that change. Maps each server's id to its application.
  std::map<std::string, std::string> kept_servers{};
  /// The lookup names of each server in `kept_servers`, by server id. For a stale replica of another term, it also
  /// covers all servers that the missing changes affect. Not encoded if empty.
  std::map<std::string, server_names> kept_names{};
  /// A hash of the plan of each server that is in both `kept_servers` and `kept_names`. It shows the master whether a
  /// deployment would restart that server. Not encoded if empty.
  std::map<std::string, std::uint64_t> kept_fingerprints{};

  friend bool operator==(const missing_changes&, const missing_changes&) = default;
};

/// All revocations that the sender knows. If the grid's certificates have roles, a replica sends the list after
/// `welcome` and after each change. The node stores the merged list, and then answers with it.
struct revocation_list {
  trust::revocations entries{};
};

/// The resource usage of all running servers, by id. Each report replaces the previous one.
struct usage_report {
  std::map<std::string, server_usage> servers{};
};

enum class replica_port : std::uint8_t { client, internal };

/// The active replicas that the node cannot use, each with the port that has not answered for several seconds. Each
/// message replaces the previous one of the session. It needs `version_with_unreached`.
struct unreached_replicas {
  std::map<std::string, replica_port> ports{};

  friend bool operator==(const unreached_replicas&, const unreached_replicas&) = default;
};

/// A log of the server may have changed since it was last read. It needs `version_with_log_notice`.
struct log_notice {
  std::string server{};
};

using to_replica =
    std::variant<hello, report, pong, subscription, applied, reply, reload_notice, agent_data, problem_report,
                 missing_changes, revocation_list, usage_report, unreached_replicas, log_notice>;

// --- From a replica to a node ---

/// Rejects a `hello`. The replica then closes the link.
struct refusal {
  /// `already_exists` means that another live node has the same name. `unavailable` means that the node should try
  /// again. Other codes include `incompatible` and `permission_denied`.
  error reason{};
};

/// A replica's role and log position. The replica sends it when its role, its term or the set of active replicas
/// changes. The node does not answer.
struct replica_status {
  bool is_master{false};
  position log_position{};
  std::vector<replica_address> replicas{};  ///< the active replicas
  std::vector<term_start> terms{};          ///< the database's terms; not encoded if empty
};

struct welcome {
  std::uint32_t version{version_newest};
  std::string replica{};
  duration session_timeout{};  ///< each side closes the link after a silence of this length; zero: never
  replica_status status{};
};

/// The replica's heartbeat. Sent at least three times per session timeout, and at least every 5 s.
struct ping {
  position log_position{};
};

/// A server, or one service of it, that an administrator has removed from the node.
struct removal {
  std::string server{};
  std::string service{};  ///< empty: the whole server
};

/// A replica's message that tells a node which servers are deployed on it.
struct assignment {
  std::uint64_t number{0};  ///< counts up within a session
  position log_position{};
  bool is_complete{false};  ///< true: any server missing from `servers` counts as `dropped`
  std::vector<catalog::descriptor::server_plan> servers{};  ///< the new and changed servers
  std::vector<std::string> dropped{};                       ///< the node stops and forgets these, but keeps their data
  /// The node deletes the data of these servers and services. Only a master fills this list, and only from changes that
  /// it has committed itself.
  std::vector<removal> removed{};
};

/// Announces that an administrator is removing these servers. The next assignment lists them as `dropped`. A node
/// normally warns that it keeps the data of a dropped server; this notice suppresses that warning. Usually a later
/// assignment lists the servers as `removed`, and the node deletes their data. If the master decides that the data must
/// stay, it lists them as `dropped` a second time, without a notice, so that the node does warn.
struct removal_notice {
  std::vector<std::string> servers{};
};

/// Tells the node how to apply the server changes in the next `assignment` message.
struct update_notice {
  /// Servers that get changed properties without a restart, provided that nothing else in their plans changes.
  std::vector<std::string> live{};
  /// Servers that the node must check even if their plans have not changed. The node retries a failed installation or
  /// property delivery, and reports any remaining mismatch. It also restarts a process that was started with different
  /// properties, unless the server is in `live`.
  std::vector<std::string> reviewed{};
};

/// Starts the server if its activation mode allows that. Answered when the adapter has registered. Fails with
/// `unavailable` or `timed_out`.
struct activate_adapter {
  std::string server{};
  std::string adapter{};
};

/// Starts a server. Answered when the server is active. Fails with `conflict` if it is already active, with
/// `unavailable` if it cannot start, or with `timed_out`.
struct start_server {
  std::string server{};
};

/// Stops a server. Answered when the process has exited. Fails with `conflict` if the server is not running.
struct stop_server {
  std::string server{};
};

/// Sends a signal to a server. Fails with `invalid_argument` if no signal has this name or number.
struct signal_server {
  std::string server{};
  std::string signal{};
};

/// Enables or disables a server. Answered when the node has stored the setting.
struct enable_server {
  std::string server{};
  bool is_enabled{true};
};

/// Registers an adapter's endpoints. A null proxy removes the registration. Fails with `already_exists` if the server
/// is active and has registered the adapter with other endpoints. IceGrid.Node.AllowEndpointsOverride turns that check
/// off.
struct register_adapter {
  std::string server{};  ///< if empty, the node looks for a running server that has this adapter
  std::string adapter{};
  catalog::encoded_proxy proxy{};
};

/// Gives the node the server's `Ice::Process` proxy.
struct register_process {
  std::string server{};
  catalog::encoded_proxy proxy{};
};

/// Checks that the node responds. The node immediately sends a `pong` with its current load, and then the `reply`.
struct ping_node {};

/// Shuts the node down. Answered immediately, without waiting for the node's servers to stop.
struct shut_down_node {};

/// Reads a file or calls an admin facet; the reply has an `inspection_result`. This command never starts a server.
struct inspect {
  std::string server{};  ///< empty: the node itself
  inspection content{};
};

/// Drains or resumes the node. A *drained* node reports all its servers as disabled, and stops them `delay` later.
/// Answered when the node has stored the setting.
struct drain_node {
  bool is_drained{true};
  duration delay{};
};

/// Takes a server out of load balancing: its replica groups use it only as a last resort. Answered after `delay`, or at
/// once if the server is not running. The withdrawal ends with a successful `await_server_ready`, or else expires.
struct withdraw_server {
  std::string server{};
  duration delay{};
};

/// Verifies that a server is healthy, and starts it first unless it is disabled. The server stays out of load balancing
/// until it has been active for a second and passes its health check. The node answers at that point, or with
/// `unavailable` at the server's first failure.
struct await_server_ready {
  std::string server{};
};

/// Requests a preflight check. Fails if the node can tell that a start with this plan would fail. It changes nothing,
/// and the node need not have the server yet.
struct check_start {
  catalog::descriptor::server_plan plan{};
};

using command = std::variant<activate_adapter, start_server, stop_server, signal_server, enable_server,
                             register_adapter, register_process, ping_node, shut_down_node, inspect, drain_node,
                             withdraw_server, await_server_ready, check_start>;

/// A replica's command to a node. The node answers each request with one `reply`.
struct request {
  std::uint64_t id{0};
  command content{};
};

/// Lists the master and all replicas that it remembers. The master sends this after `welcome`, and when the list
/// changes.
struct member_list {
  std::vector<member> replicas{};
};

/// Carries additional data about the servers of the next assignment.
struct server_notice {
  std::vector<catalog::encoded_proxy> objects{};  ///< the well-known objects of the servers and their replica groups
  std::vector<std::string> disabled{};            ///< servers that were disabled in IceGrid; the node disables them too
};

using to_node = std::variant<refusal, welcome, replica_status, ping, assignment, request, removal_notice, update_notice,
                             agent_data, member_list, server_notice, revocation_list>;

}  // namespace muster::grid::node::protocol
