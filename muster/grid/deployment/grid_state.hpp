#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/locator/activity.hpp"
#include "muster/grid/node/protocol/messages.hpp"
#include "muster/grid/trust/credential.hpp"

namespace muster::grid::deployment {

/// A node that has a session with this replica and has reported its servers.
struct active_node final : catalog::counted<active_node> {
  active_node(catalog::descriptor::node_facts in_facts, std::string in_address,
              const node::protocol::load_averages& in_load, node::protocol::node_condition in_condition = {},
              bool in_runs_programs = true, const trust::credential& certificate = {})
      : facts{std::move(in_facts)},
        address{std::move(in_address)},
        load{in_load},
        condition{std::move(in_condition)},
        runs_programs{in_runs_programs},
        may_run_programs{certificate.may_run_programs},
        certificate_expires_ms{certificate.expires_ms} {}

  [[nodiscard]] std::string_view id() const noexcept { return facts.name; }

  catalog::descriptor::node_facts facts;
  std::string address;  ///< the network address from which the node has connected
  node::protocol::load_averages load;
  node::protocol::node_condition condition;  ///< the node's version and health
  bool runs_programs;
  bool may_run_programs;                ///< whether the node's certificate allows it to run programs
  std::int64_t certificate_expires_ms;  ///< 0 if the node has shown no certificate
};

struct reported_server final : catalog::counted<reported_server> {
  reported_server(std::string in_node, node::protocol::server_status in_status)
      : node{std::move(in_node)}, status{std::move(in_status)} {}

  [[nodiscard]] std::string_view id() const noexcept { return status.id; }

  std::string node;
  node::protocol::server_status status;
};

/// A server that a client session has allocated.
struct owned_server final : catalog::counted<owned_server> {
  owned_server(std::string in_name, catalog::descriptor::server_owner in_owner)
      : name{std::move(in_name)}, owner{std::move(in_owner)} {}

  [[nodiscard]] std::string_view id() const noexcept { return name; }

  std::string name;
  catalog::descriptor::server_owner owner;
};

/// The number of a node's servers.
struct server_tally {
  int deployed{0};
  int running{0};  ///< those in `grid_state::servers` and `grid_state::leaving_servers` that are not inactive
};

using reported_server_map = catalog::persistent_map<catalog::by_id<reported_server>>;

/// The nodes and their servers, as one replica knows them at one moment. Copies are cheap, and any thread may read one.
struct grid_state {
  catalog::persistent_map<catalog::by_id<active_node>> nodes;
  /// The nodes that have been active since this replica started. An entry is never updated.
  catalog::persistent_map<catalog::by_id<active_node>> seen_nodes;
  /// The servers that active nodes have reported. A server is listed only if its application deploys it on the node
  /// that has reported it.
  reported_server_map servers;
  /// Servers that still run on a node, although they were moved or removed. Omits nodes that do not answer pings.
  reported_server_map leaving_servers;
  catalog::named_map<server_tally> tallies;  ///< by node; see `tally_of`
  locator::activity activity;                ///< the part of the reports that locate requests need
  /// The servers that client sessions have allocated. Empty on a slave.
  catalog::persistent_map<catalog::by_id<owned_server>> owned_servers;
  // Problem texts for the operator, by node name. The node need not have a session.
  /// The node has reached a replica of another grid, a stale master, or a stale restored or cloned replica.
  catalog::named_map<std::string> problem_reports;
  catalog::named_map<std::string> name_conflicts;  ///< a second process has recently tried to use the node's name
  catalog::named_map<std::string> refusals;        ///< why the node was recently rejected for its release
  /// Has only the nodes with a session that report some active replica as unreached.
  catalog::named_map<node::protocol::unreached_replicas> unreached;
  /// For each node with a session, the changes that the node has seen and this replica lacks.
  catalog::named_map<std::shared_ptr<const node::protocol::missing_changes>> missing_changes;
  /// For each node with a session, the revocations that it has stored. A list that equals `revoked` shares that
  /// pointer.
  catalog::named_map<std::shared_ptr<const trust::revocations>> stored_revocations;
  std::shared_ptr<const trust::revocations> revoked;  ///< this replica's revocations when a node last confirmed its own
  catalog::named_map<node::protocol::usage_report> usage;  ///< the latest report of each node with a session
  /// A number for each entry of `servers`, which changes with the server's report and when its logs may have more to
  /// read. It is 0 if the node's release does not announce that.
  catalog::named_map<std::int64_t> log_marks;
  std::int64_t log_index{0};  ///< changes with `log_marks`, and with the applications

  /// The server's resource usage. Null until the node has measured the server's current process.
  [[nodiscard]] const node::protocol::server_usage* usage_of(const reported_server& server) const {
    const auto* report = usage.get(server.node);
    if (report == nullptr) return nullptr;
    const auto found = report->servers.find(server.status.id);
    return found != report->servers.end() && found->second.pid == server.status.pid ? &found->second : nullptr;
  }

  [[nodiscard]] server_tally tally_of(std::string_view node) const {
    const auto* found = tallies.get(node);
    return found != nullptr ? *found : server_tally{};
  }

  [[nodiscard]] catalog::descriptor::server_owner owner_of(std::string_view server) const {
    const auto* found = owned_servers.find(server);
    return found != nullptr ? found->owner : catalog::descriptor::server_owner{};
  }

  /// Whether the replica expects the node's first report of its servers within seconds. A request for such a node waits
  /// for the report, at most for `options::arrival_timeout`.
  [[nodiscard]] bool is_awaited(std::string_view node) const noexcept {
    const auto* entry = activity.nodes.find(node);
    return entry != nullptr && entry->presence == locator::node_presence::awaited;
  }
};

}  // namespace muster::grid::deployment
