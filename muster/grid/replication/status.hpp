#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// The facts about a replica that are cheap enough to read after every input. The pointers refer to the replica's own
/// data, and are valid until its next input or `poll_ready`.
struct basic_status {
  replication::role role{role::master};
  replication::phase phase{phase::asking};
  /// This replica has data to serve. A slave opens its client endpoints only then. A serving master always has data.
  bool has_database{false};
  /// This slave has just started and should not serve yet; see `options::startup_catch_up_timeout`.
  bool is_catching_up_after_start{false};
  /// This replica is a serving master whose leadership is not in doubt. It may still reject a change, for example
  /// during a switchover or if too few slaves are active.
  bool accepts_changes{false};
  /// There are queued proposals, whose effects the published state does not show yet.
  bool has_queued_proposals{false};
  /// This replica knows that it may lack changes, so it must not answer a client with "not found".
  bool is_stale{false};
  /// The arbiter's record shows a live master that this replica cannot reach.
  bool is_partitioned{false};
  /// This replica waits for a bootstrap: it is empty, the arbiter (if any) has no record, and no replica with data has
  /// been seen. The replica must stay reachable meanwhile, so that the others can learn that it is empty.
  bool awaits_bootstrap{false};
  /// This process became master on a restored or copied database, or an earlier process did and no change has been made
  /// since.
  bool is_just_restored{false};
  /// The store has refused the last change, usually because the disk is full. This expires after a minute.
  bool has_storage_refusal{false};
  instant last_contact{instant::min()};     ///< when a master last counted this replica as an active slave
  const self_description* master{nullptr};  ///< the master that this slave has a session with
  std::optional<peer_id> master_peer{};     ///< the connection to `master`
  /// The more up-to-date replica that clients should use; see `redirect_target`. Set only together with `is_stale`.
  const self_description* better_replica{nullptr};
};

/// What is wrong with a replica. It allocates nothing while all is well, so it can be read after every input.
struct health_status {
  std::string status_message;  ///< see `status::status_message`
  /// This replica accepts changes, has enough active slaves, and its store has not recently rejected a change.
  bool can_acknowledge{false};
  /// On a master: the replicas that it has recently refused as slaves, as a map from replica name to reason.
  std::map<std::string, std::string> recent_refusals;
  /// The replicas whose data or role conflicts with this replica's, as a map from replica name to explanation.
  std::map<std::string, std::string> open_conflicts;
};

/// A master's view of one slave.
struct slave_status {
  std::string name;
  peer_id peer;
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
  std::string status_message;
  std::vector<std::string>
      unasked{};  ///< the known replicas that did not answer during this replica's last promotion or start
  std::optional<grid_record> record{};  ///< the arbiter's last answer; nothing while it is unreachable
  std::vector<std::string>
      in_sync{};  ///< the replicas that `record` lists as in sync, except those known to be refused or behind

  /// On a master: the connection to the active slave with this name.
  [[nodiscard]] std::optional<peer_id> slave_peer(std::string_view name) const {
    for (const auto& slave : slaves) {
      if (slave.active && slave.name == name) return slave.peer;
    }
    return std::nullopt;
  }
};

}  // namespace muster::grid::replication
