#pragma once

// The effects of a node. The *driver* is the code that calls `node::poll_ready` and carries them out.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/node/host.hpp"
#include "muster/grid/node/protocol/messages.hpp"
#include "muster/grid/node/protocol/session_event.hpp"

namespace muster::grid::node {

using protocol::link_id;

/// Calls `Ice::Process::shutdown` on the *process object*, the admin object that the server has registered.
struct shut_down_process {
  catalog::encoded_proxy process;
  duration timeout{};
};

/// Calls `Ice::PropertiesAdmin::setProperties` on a facet of the server's Ice.Admin object.
struct set_properties {
  catalog::encoded_proxy process;
  std::string facet;
  std::map<std::string, std::string> changes;  ///< an empty value removes the property
};

/// Maps the `user` of a server descriptor to an operating system account. The user may be empty.
struct map_user {
  std::string user;
};

/// Pings an object adapter as a health check. Any answer counts as success, even that the object does not exist.
struct ping_adapter {
  catalog::encoded_proxy proxy;
  duration timeout{};
};

/// Runs a health check that does not use Ice, such as a TCP or HTTP check.
struct check_port {
  std::optional<catalog::descriptor::health_check> check;  ///< nullopt to look only for a warning
  /// Whether a passing check should return its warning, if any, in `call_done::text`. Set while the process is
  /// starting.
  bool wants_warning{false};
  /// The address that service discovery lists, and `context::bound_address`. Both are empty if no port is to be tested.
  std::string listed_address{};
  std::string bound_address{};
  bool must_listen_there{false};  ///< if false, not listening on `listed_address` causes only a warning
  protocol::chosen_port listed_ports{};
};

/// Reads the last lines of the server's error output.
struct read_error_output {
  shared_plan plan;
  std::uint64_t not_before{0};  ///< ignore output before this position (`start_facts::error_offset`)
};

/// A call that the driver makes for a server. The driver answers each call with one `call_done`. A hanging disk can
/// delay that answer without limit if the call is `read_error_output`, or if `changes_process` is true.
struct remote_call {
  std::string server;
  std::uint64_t ticket{0};
  std::variant<shut_down_process, set_properties, map_user, ping_adapter, check_port, read_error_output> content;

  [[nodiscard]] bool changes_process() const noexcept {
    return std::holds_alternative<shut_down_process>(content) || std::holds_alternative<set_properties>(content);
  }
};

struct call_done {
  std::string server;
  std::uint64_t ticket{0};
  std::optional<error> failure{};
  std::string text{};  ///< the result of `map_user`, `check_port` or `read_error_output`
};

/// A request to call an admin facet or to read a file. The driver carries it out, and passes the reply to
/// `node::handle_inspected`.
struct inspection_job {
  link_id link;
  std::uint64_t request{0};
  protocol::inspection content;
  shared_plan server{};              ///< null to inspect the node itself
  catalog::encoded_proxy process{};  ///< the server's Ice.Admin object, for a call to one of its facets
  bool is_removed{false};            ///< the node no longer has the server, so `server` only names its output files
};

/// Connects to a replica. The driver answers with `node::handle_connected` or `node::handle_closed`.
struct new_link {
  link_id link;
  catalog::encoded_proxy replica;
};

/// How the node found the locator that reported a replica.
enum class found_by : std::uint8_t {
  configuration,  ///< the locator is listed in Ice.Default.Locator, or runs in this process
  discovery,      ///< the locator answered IceLocatorDiscovery
  referral,       ///< another locator reported this locator's endpoint
  last_address,   ///< the locator's name does not resolve now, so any grid may have taken its address
};

struct outgoing {
  link_id link;
  protocol::to_replica message;
};

/// The effects that one call of `node::poll_ready` returns. The driver performs the members from `revoked` to
/// `new_links` in the order of their declaration.
struct ready {
  /// Set when the revocations have changed. The driver closes and rejects connections with these certificates.
  std::optional<trust::revocations> revoked;
  std::vector<event> events;
  /// The records with which a later node process can adopt the servers. Each is stored in order with its server's
  /// actions. A call that shuts the server down or sets its properties waits until the record is stored.
  std::vector<adoption_record> records;
  std::vector<host_action> actions;
  std::vector<outgoing> messages;
  /// Calls come after the messages, so that replicas stop giving out a server's endpoints before the server is asked to
  /// stop.
  std::vector<remote_call> calls;
  std::vector<inspection_job> inspections;
  std::vector<link_id> closed_links;  ///< close each link after sending its `messages`
  std::vector<new_link> new_links;
  /// If true, the driver asks the locators for the registry's replicas, and passes each replica to
  /// `node::handle_replica_found`.
  bool wants_search{false};
  /// Set together with `wants_search`: the internal endpoints, as text, of the replicas with which the node has
  /// sessions. The driver may trust the locators of these replicas when they report other locators.
  std::set<std::string> connected_replicas;
  /// All replicas of the grid. Set together with `wants_search`, but only while the master responds. A replica that is
  /// not listed was removed by an operator, so the driver forgets that replica's locator before it searches.
  std::vector<protocol::member> members;
  /// The internal endpoints of replicas of another database. The driver forgets each learned (not configured) locator
  /// that has reported one of these replicas.
  std::set<std::string> foreign_replicas;
  std::vector<protocol::reply> local_replies;  ///< the answers to the node's own locator
  /// The well-known objects of the servers in the next assignment, and of their replica groups; see `server_notice`.
  std::vector<catalog::encoded_proxy> own_objects;
  std::vector<protocol::server_status> changed_servers;  ///< filled only if `options::is_agent` is set
  /// Session events for the agent; filled only if `options::is_agent` is set. The agent's outgoing messages do not pass
  /// through `node`: the driver sends them directly.
  std::vector<protocol::session_event> for_agent;
  std::optional<bool> is_drained;  ///< set when an operator has drained or resumed the node
};

}  // namespace muster::grid::node
