#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "muster/base/instant.hpp"

namespace muster::deployment {

struct options {
  std::string replica_name{};
  bool logs_nodes{false};    ///< log each session that begins or ends (IceGrid.Registry.Trace.Node)
  bool logs_servers{false};  ///< log each server that a node gains or loses (IceGrid.Registry.Trace.Server)
  /// A node loses its session after a silence of this length. Zero: never.
  duration session_timeout{std::chrono::seconds{30}};
  /// The interval is shortened if necessary, so that three pings fit into the session timeout.
  duration ping_interval{std::chrono::seconds{1}};
  /// A node that misses this many pings in a row is *silent*: the requests already sent to it fail, but its session
  /// continues.
  unsigned missed_pings_max{3};
  /// If another process claims the name of a connected node, that node is pinged. It keeps its session only if it
  /// answers within this time.
  duration challenge_timeout{std::chrono::seconds{2}};
  /// How long requests wait for a node's first report of its servers. The wait starts when the replica begins to serve,
  /// and again when the node opens a session.
  duration arrival_timeout{std::chrono::seconds{5}};
  /// How long a new request waits for a silent node to answer again.
  duration silence_timeout{std::chrono::seconds{2}};
  /// How long a responsive node may take for a request, in addition to the timeouts of the server concerned.
  duration request_timeout{std::chrono::seconds{10}};
  /// How long a responsive node may take to install and remove servers after a change of applications, in addition to
  /// the longest deactivation timeout of its servers.
  duration assignment_timeout{std::chrono::seconds{30}};
  /// How long the master waits for a slave to store a change (Muster.Registry.ReplicationTimeout).
  duration replication_timeout{std::chrono::seconds{2}};
  /// While a replica group has no active member, the number of members being activated doubles at this interval.
  duration activation_doubling_interval{std::chrono::seconds{2}};
  /// For this long after a server's activation has failed, replica groups start that server only as a last resort.
  duration failure_pause{std::chrono::seconds{5}};

  std::size_t nodes_max{10'000};
  /// Limits two numbers for each node: the servers that it reports, and the removed servers and services whose data it
  /// has yet to delete.
  std::size_t servers_max{100'000};
  std::size_t requests_max{20'000};  ///< unanswered requests, for each node
  std::size_t waiting_locates_max{100'000};
};

}  // namespace muster::deployment
