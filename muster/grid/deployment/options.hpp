#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::deployment {

struct options {
  std::string replica_name{};
  bool logs_nodes{false};    ///< log each session that begins or ends (IceGrid.Registry.Trace.Node)
  bool logs_servers{false};  ///< log each server that a node gains or loses (IceGrid.Registry.Trace.Server)
  /// A node loses its session if it sends nothing for this long. Zero disables the timeout.
  duration session_timeout{std::chrono::seconds{30}};
  /// The time between pings to a node. The replica pings more often if necessary, so that three pings fit into the
  /// session timeout.
  duration ping_interval{std::chrono::seconds{1}};
  /// A node that misses this many pings in a row is *silent*: the requests already sent to it fail, but its session
  /// continues.
  unsigned missed_pings_max{3};
  /// If another process claims the name of a connected node, the replica pings that node. The node keeps its session
  /// only if it answers within this time.
  duration name_conflict_timeout{std::chrono::seconds{2}};
  /// How long requests wait for a node's first report of its servers. The wait starts when the replica begins to serve,
  /// and again when the node opens a session.
  duration arrival_timeout{node::protocol::arrival_time};
  /// How long a new request waits for a silent node to answer again.
  duration silence_timeout{std::chrono::seconds{2}};
  /// How long a responsive node may take for a request. A start or stop also gets the server's own timeouts.
  duration request_timeout{std::chrono::seconds{10}};
  /// How long a responsive node may take to install and remove servers after a change of applications, in addition to
  /// the longest deactivation timeout of its servers.
  duration assignment_timeout{std::chrono::seconds{30}};
  /// How long the master waits for a slave to store a change (Muster.Registry.ReplicationTimeout).
  duration replication_timeout{std::chrono::seconds{2}};
  /// While a replica group has no active member, the number of members being activated doubles at this interval.
  duration activation_doubling_interval{std::chrono::seconds{2}};
  /// These limit how long a locate request waits for the chosen members of a replica group to start, if another member
  /// is already active. The request stops waiting when both conditions hold:
  /// - It has waited for `member_timeout`.
  /// - The other member has been active for as long as it took to start, clamped to [`member_lag_min`,
  ///   `member_lag_max`]. Slow servers get more time, because their start times vary more.
  duration member_timeout{std::chrono::seconds{2}};
  duration member_lag_min{std::chrono::seconds{1}};
  duration member_lag_max{std::chrono::seconds{5}};
  /// For this long after a server has failed to start, locate requests prefer the other members of its replica group.
  duration failure_pause{std::chrono::seconds{5}};
  /// How long a problem that a node reports, or a duplicate node name, is shown unless it recurs.
  duration note_lifetime{std::chrono::seconds{60}};

  std::size_t nodes_max{10'000};
  /// The most servers that one node may report. It also limits how many removed servers and services the master
  /// remembers for one node until the node has deleted their data.
  std::size_t servers_max{100'000};
  std::size_t requests_max{20'000};          ///< the limit of unanswered requests for each node
  std::size_t waiting_locates_max{100'000};  ///< the limit of locate requests that wait for a server to start

  bool is_migrating{false};  ///< a migration is in progress, so inactive nodes may still belong to IceGrid
};

}  // namespace muster::grid::deployment
