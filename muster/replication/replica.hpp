#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/replication/messages.hpp"
#include "muster/replication/options.hpp"
#include "muster/replication/ready.hpp"
#include "muster/replication/state_machine.hpp"
#include "muster/replication/status.hpp"
#include "muster/replication/store.hpp"

namespace muster::replication {

/// The content of the store, as read by `store::load`, without the rows, which go to the state machine.
struct stored_state {
  std::optional<bytes> meta;
  std::vector<log_entry> log;
};

/// The replication core of one replica process: a sans-IO object owned by one strand.
///
/// It decides whether a start is a fresh one, a restart or a promotion. As a master it orders the changes and decides
/// when a caller may be answered; as a slave it follows the master. It owns no socket, file, clock or thread: inputs
/// come through `handle_*`, and `poll_ready` returns the effects as data. After any number of inputs the driver runs
/// this loop:
///
///     for (auto effects = replica.poll_ready(now()); !effects.empty(); effects = replica.poll_ready(now())) {
///       send(effects.messages); answer(effects.completions); log(effects.events); ...
///       if (effects.persist) replica.handle_committed(store.commit(std::move(*effects.persist)), now());
///     }
///     wake_at(replica.next_deadline());   // then handle_tick
///
/// The proposals between two calls of `poll_ready` share a commit (group commit). An idle master commits at once.
///
/// These rules always hold:
/// - The master persists each change, then publishes it (shows it to local readers), then sends it to the slaves, then
///   answers the caller. A slave acknowledges only durable changes.
/// - A change that a completion reports as done is durable here and published on every slave that is *active* (caught
///   up) at that time. The master waits for a slave only up to a time limit.
/// - `history().terms` names the term of each change. A term is the period of one master, and a serial is the number of
///   a change. Within a term, no serial is used twice.
/// - This replica replaces its history only in three cases. First, the new history continues the old one. Second, the
///   changes that the new history lacks were saved to a file (a *diverged tail*), and all of them come after
///   `history::replicated`, the last change that another replica is known to have stored. Third, the
///   operator asked for `initdb_from_replica`.
class replica {
 public:
  /// `machine` must hold the rows of the store that `stored` was loaded from. `machine` and `random` must outlive the
  /// replica. Errors: `corrupt` or `incompatible` if `stored` cannot be read, `invalid_argument` for invalid options.
  [[nodiscard]] static result<std::unique_ptr<replica>> make(options options, stored_state stored,
                                                             state_machine& machine, prng& random, instant now);
  ~replica();
  replica(const replica&) = delete;
  replica& operator=(const replica&) = delete;

  /// Proposes a change. Exactly one completion follows for each call. Successful changes complete in the order of their
  /// calls.
  void handle_proposal(ticket id, bytes change, instant now);
  /// Completes once every earlier proposal is either refused or held by every active slave. Wait for a barrier before
  /// giving a client an answer that comes only from the published state, such as "it exists already". Otherwise the
  /// answer could depend on a change that the slaves lack, and that the promotion of a slave would lose.
  void handle_barrier(ticket id, instant now);

  void handle_message(peer_id from, message received, instant now);
  /// The connection is gone; no message in either direction will arrive any more.
  void handle_peer_gone(peer_id peer, instant now);
  /// The outcome of the last `ready::persist`.
  void handle_committed(const result<void>& outcome, instant now);
  /// The outcome of saving the last `ready::tail` to a file. On success it is the path of the file, for the operator.
  void handle_tail_saved(const result<std::string>& outcome, instant now);
  /// All replicas that were asked in `round` have answered or are unreachable.
  void handle_discovery_complete(std::uint64_t round, instant now);
  /// This replica's endpoints have changed, or have just become known. The replica announces them immediately.
  void handle_endpoints(bytes endpoints, instant now);
  void handle_tick(instant now);
  /// The process ends cleanly. The replica closes its sessions, so that no other replica has to wait for a timeout.
  /// Proposals that are not yet committed fail with `unavailable`. Those that are committed but not yet acknowledged
  /// fail with `outcome_unknown`. Later inputs have no effect.
  void handle_stop(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next; `instant_never` if no timer runs.
  [[nodiscard]] instant next_deadline() const;

  [[nodiscard]] role own_role() const noexcept;
  [[nodiscard]] phase current_phase() const noexcept;
  /// The terms and the last serial of the durable and published state.
  [[nodiscard]] const replication::history& history() const noexcept;
  /// This replica has data to serve. A slave opens its client endpoints only then. A serving master always has data.
  [[nodiscard]] bool has_database() const noexcept;
  /// This replica is a master and accepts changes.
  [[nodiscard]] bool accepts_changes() const noexcept;
  /// Whether there are queued proposals, whose effects the published state does not show yet.
  [[nodiscard]] bool has_queued_proposals() const noexcept;
  /// The master that this slave has a session with; nothing on a master, or without a session.
  [[nodiscard]] std::optional<replica_info> current_master() const;
  /// The other replicas of this database that this one has met, including those met before a restart. May contain this
  /// replica under an earlier name.
  [[nodiscard]] const std::vector<replica_info>& known_replicas() const noexcept;
  /// The peer of this slave's session; nothing on a master, or without a session.
  [[nodiscard]] std::optional<peer_id> master_peer() const;
  /// On a master: whether this peer is an active slave. When a server registers its adapters or its process with a
  /// slave, only an active slave may forward that to the master.
  [[nodiscard]] bool is_active_slave(peer_id peer) const;
  /// On a master: the peer of the active slave with this name.
  [[nodiscard]] std::optional<peer_id> slave_peer(std::string_view name) const;
  [[nodiscard]] replication::status status() const;
  /// The same as `status().trouble`, without the cost of a whole status.
  [[nodiscard]] const std::string& trouble() const noexcept;

 private:
  class state;
  explicit replica(std::unique_ptr<state> inner) noexcept;

  std::unique_ptr<state> state_;
};

}  // namespace muster::replication
