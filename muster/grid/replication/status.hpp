#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/lineage/position.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::replication {

/// A master's view of one slave.
struct slave_status {
  std::string name;
  bool active{false};
  bool receives_snapshot{false};  ///< the slave is receiving a snapshot
  serial matched;  ///< the slave's last durable change; with `receives_snapshot`, the snapshot's last change
};

/// A copy of a replica's status, for metrics, health checks and administrators. Cheap enough to make for each request.
struct status {
  replication::role role{role::master};
  replication::phase phase{phase::asking};
  replication::history history;
  serial log_first;  ///< the oldest change in the log; `next(history.last)` if the log is empty
  std::size_t log_entries{0};
  std::size_t log_bytes{0};
  std::size_t waiting_proposals{0};
  std::vector<slave_status> slaves;  ///< only on a master; sorted by name
  std::string master_name;           ///< a slave's current master, or a master's own name; may be empty
  /// The most urgent `condition`, as text: for example why the replica is in the phase `refused`, `stepped_down`,
  /// `start_refused` or `failed`, why the store refuses changes, or a problem with the arbiter. Empty while all is
  /// well.
  std::string trouble;
  std::vector<std::string>
      unasked{};  ///< the known replicas that did not answer during this replica's last promotion or start
  std::optional<grid_record> record{};  ///< the arbiter's last answer; nothing while it is unreachable
  std::vector<std::string>
      in_sync{};  ///< the replicas that `record` lists as in sync, except those known to be refused or behind
};

}  // namespace muster::replication
