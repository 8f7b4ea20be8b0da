#pragma once

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/node/protocol/inspection.hpp"
#include "muster/grid/registry/replica/backup.hpp"
#include "muster/grid/registry/state/registration.hpp"
#include "muster/grid/replication/ready.hpp"

namespace muster::grid::registry {

/// Connects this replica to the other replicas. Its functions are called on the strand, and never block or wait for a
/// peer. The transport passes incoming messages to the `post_*` functions of `replication_driver`.
class transport {
 public:
  transport() = default;
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;
  virtual ~transport() = default;

  /// Sends the message, or drops it if it cannot be sent. Calls `replication_driver::post_peer_gone` when a peer is
  /// gone.
  virtual void send(replication::outgoing message) = 0;

  /// Asks every reachable replica to describe itself, in parallel and within a time limit. Reports the progress
  /// and the end to `replication_driver::post_search_event`.
  virtual void discover(replication::search_request request) = 0;

  /// On a slave: forwards a server's registration to the master. `done` is called once, on any thread, within the
  /// transport's time limit.
  virtual void forward(replication::peer_id master, adapter_registration registration, registration_done done) = 0;
  virtual void forward(replication::peer_id master, process_registration registration, registration_done done) = 0;

  /// On a master: asks a slave to shut down its process.
  virtual void shut_down(replication::peer_id slave) = 0;
  /// On a master: asks a slave to call one of its admin facets or to read one of its files. Fails with
  /// `outcome_unknown` if no answer comes within a time limit.
  virtual void inspect(replication::peer_id slave, const node::protocol::inspection& request,
                       const node::protocol::inspection_done& done) = 0;
};

/// Saves a *diverged tail*: the last changes of this replica, which it must drop because its master does not have them.
/// `save` writes them durably to a file beside the database, and returns the path of the file.
class diverged_tail_files {
 public:
  diverged_tail_files() = default;
  diverged_tail_files(const diverged_tail_files&) = delete;
  diverged_tail_files& operator=(const diverged_tail_files&) = delete;
  virtual ~diverged_tail_files() = default;

  [[nodiscard]] virtual result<std::string> save(const replication::save_tail& tail) = 0;
  /// Returns the paths of the saved tails that an operator still has to apply or discard (see
  /// `save_tail::needs_decision`).
  [[nodiscard]] virtual result<std::vector<std::string>> find_undecided() = 0;
  /// Backs up this replica's database before a rejoin replaces it with the master's. Returns the backup's directory.
  [[nodiscard]] virtual result<std::string> save_database(const backup& data) = 0;
  /// Records on disk whether the replica is stale, because `muster db backup` sees only the files.
  virtual void mark_stale(bool /*is_stale*/) {}
};

}  // namespace muster::grid::registry
