#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/state_machine.hpp"
#include "muster/grid/replication/status.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::replication {

/// The metadata and the log that `store::load` has read. The store's rows go to the state machine instead.
struct stored_state {
  std::optional<bytes> meta;
  std::vector<log_entry> log;
  std::optional<std::uint64_t> digest{};  ///< the sum of the checksums of all rows; see `store::digest`
};

/// The replication core of one replica process: a sans-IO object that only one thread uses.
///
/// It decides whether a starting master creates a database, resumes its own, or is a promoted slave. As a master it
/// orders the changes and decides when a caller may be answered; as a slave it follows the master. It owns no socket,
/// file, clock or thread: inputs come through `handle_*`, and `poll_ready` returns the effects as data. The code that
/// owns the replica runs this loop after any number of inputs:
///
///     for (auto effects = replica.poll_ready(now()); !effects.empty(); effects = replica.poll_ready(now())) {
///       send(effects.messages); answer(effects.completions); log(effects.events); ...
///       if (effects.persist) replica.handle_committed(store.commit(std::move(*effects.persist)), now());
///     }
///     wake_at(replica.next_deadline());   // then handle_tick
///
/// The proposals between two calls of `poll_ready` share a commit (group commit). An idle master commits at once.
///
/// A *term* is the period of one master, and a *serial* is the number of a change. A slave is *active* once it has
/// caught up. docs/internals/protocols/replication.md has the safety rules.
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
  /// A *barrier* changes nothing, and completes once every earlier change is acknowledged and a `leadership_check` has
  /// shown that this replica is still the master. Wait for one before you answer a client from the published state
  /// alone, e.g. with "it exists already". Otherwise the answer could depend on a change that only the master has. That
  /// change is lost if a slave becomes master.
  void handle_barrier(ticket id, instant now);

  // Operator commands. A command that conflicts with a running command fails with `conflict`; see states/commands.hpp.

  /// Makes `successor` the master, and completes once it serves. On a master this is a switchover, so `successor` must
  /// be an active slave. A slave without a master can promote only itself, and first runs the same checks as a starting
  /// master. `force` overrides these checks, like `options::force`.
  void handle_promotion(ticket id, const std::string& successor, bool force, instant now);
  /// Makes this empty replica the master of a new grid. Fails with `already_exists` if this or another replica has
  /// data. If two replicas bootstrap at once, the one whose name sorts later fails with `conflict`. Without `force`,
  /// the command also fails with `conflict` if one of `options::locators` does not answer.
  void handle_bootstrap(ticket id, bool force, instant now);
  /// Pauses or resumes automatic failover, and completes once the arbiter has recorded that.
  void handle_takeover_pause(ticket id, bool pauses, instant now);
  /// Makes the replica `name` back up its data and copy the master's, and completes once that replica follows the
  /// master. Only a master accepts the name of another replica.
  void handle_rejoin(ticket id, const std::string& name, instant now);
  /// The outcome of the last `ready::arbiter_call`.
  void handle_arbiter_answer(const result<arbiter::record>& answer, instant now);

  void handle_message(peer_id from, message received, instant now);
  /// The connection is gone; no message in either direction will arrive any more.
  void handle_peer_gone(peer_id peer, instant now);
  /// Passes in the store's current checksum over all rows (`store::digest`). Call it just before `handle_committed`.
  void set_digest(std::optional<std::uint64_t> digest) noexcept;
  /// The outcome of the last `ready::persist`.
  void handle_committed(const result<void>& outcome, instant now);
  /// The outcome of saving the last `ready::tail` to a file. On success it is the path of the file, for the operator.
  /// A *tail* is this replica's last changes, which it must drop because the master lacks them.
  void handle_tail_saved(const result<std::string>& outcome, instant now);
  /// Reports that each replica in a search has answered or is unreachable. `round` is from the question in
  /// `ready::discovery`.
  void handle_discovery_complete(std::uint64_t round, instant now);
  /// Reports the addresses to which `options::locators` resolved in the search with this `round` number.
  void handle_locators(std::vector<std::string> addresses, std::uint64_t round);
  /// Reports the outcome of contacting one peer in the search for replicas with this `round` number. Report
  /// `reach::answered` only after passing the peer's answer to `handle_message`, or if the peer is this replica itself.
  void handle_contact(const contact& outcome, std::uint64_t round);
  /// Reports that a search lacks the addresses of a host name, whose first lookup is still pending. A replica that is
  /// about to create a grid, or to become master without a switchover or a failover, then repeats the search.
  void handle_slow_lookup(std::uint64_t round) noexcept;
  /// Removes an entry of `known_replicas`, because an operator has retired that replica.
  void forget_replica(const replica_info& known, instant now);
  /// Clears the endpoints of an entry of `known_replicas`, because its address now belongs to another grid. The name
  /// stays, so the replica counts as missing and not as retired.
  void forget_address(const replica_info& known, instant now);
  /// Sets the replicas that should succeed the master only if no other can. This only orders the candidates of an
  /// automatic failover or switchover.
  void set_last_choices(std::set<std::string> names);
  /// This replica's endpoints have changed, or have just become known. The replica announces them immediately.
  void handle_endpoints(bytes endpoints, instant now);
  /// Called when the client endpoints have opened. A master that knows other replicas and has no arbiter then searches
  /// for other masters, and again before it accepts its first change. Two masters that start together may have missed
  /// each other so far, because each may know only the other's client endpoints.
  void handle_listening(instant now);
  /// Reports that a node has seen a later term than this master's. Passing no `evidence` clears the report. A node's
  /// report is not enough to depose a master, so the master only searches for its successor, and `is_stale` returns
  /// true meanwhile.
  void handle_later_term(std::optional<std::string> evidence, instant now);
  void handle_tick(instant now);
  /// Called when the process shuts down cleanly. The replica closes its sessions, so that no other replica has to wait
  /// for a timeout. An unanswered proposal fails with `outcome_unknown` if its commit has begun, and otherwise with
  /// `unavailable`. After this call, new proposals fail with `unavailable`, and messages and ticks are ignored.
  void handle_stop(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next; `instant_never` if no timer runs.
  [[nodiscard]] instant next_deadline() const;

  [[nodiscard]] role own_role() const noexcept;
  [[nodiscard]] phase current_phase() const noexcept;
  /// The terms and the last serial of the data that is on disk and visible to readers.
  [[nodiscard]] const replication::history& history() const noexcept;
  [[nodiscard]] const durable_meta& meta() const noexcept;
  /// Whether this replica has data to serve. A slave opens its client endpoints only then. A serving master always has
  /// data.
  [[nodiscard]] bool has_database() const noexcept;
  /// Whether this slave has just started and should not serve yet; see `options::startup_catch_up_timeout`.
  [[nodiscard]] bool is_catching_up_after_start() const noexcept;
  /// Whether this replica is a serving master whose leadership is not in doubt. It may still reject a change, for
  /// example during a switchover or if too few slaves are active.
  [[nodiscard]] bool accepts_changes() const noexcept;
  /// Whether this replica accepts changes, has enough active slaves, and its store has not recently rejected a change.
  [[nodiscard]] bool can_acknowledge(instant now) const;
  /// Whether this replica knows that it may lack changes. If so, it must not answer a client with "not found".
  [[nodiscard]] bool is_stale() const noexcept;
  /// The more up-to-date replica that clients should use; see `redirect_target`. Set only while `is_stale` is true.
  [[nodiscard]] const std::optional<self_description>& better_replica() const noexcept;
  /// Whether the arbiter's record shows a live master that this replica cannot reach.
  [[nodiscard]] bool is_partitioned() const noexcept;
  /// Whether this replica waits for a bootstrap: it is empty, the arbiter (if any) has no record, and no replica with
  /// data has been seen. The replica must stay reachable meanwhile, so that the others can learn that it is empty.
  [[nodiscard]] bool awaits_bootstrap() const noexcept;
  /// When a master last counted this replica as an active slave.
  [[nodiscard]] instant last_contact() const noexcept;
  /// Whether there are queued proposals, whose effects the published state does not show yet.
  [[nodiscard]] bool has_queued_proposals() const noexcept;
  /// The master that this slave has a session with; nothing on a master, or without a session.
  [[nodiscard]] std::optional<replica_info> current_master() const;
  /// The other replicas of this database that this replica has met, even before a restart. If this replica was renamed,
  /// the list may contain its old name.
  [[nodiscard]] const std::vector<replica_info>& known_replicas() const noexcept;
  /// This slave's connection to its master; nothing on a master, or without a session.
  [[nodiscard]] std::optional<peer_id> master_peer() const;
  /// On a master: whether this peer is an active slave. Servers register their adapters and processes with any
  /// replica, but only an active slave may forward such a registration to the master.
  [[nodiscard]] bool is_active_slave(peer_id peer) const;
  /// On a master: the connection to the active slave with this name.
  [[nodiscard]] std::optional<peer_id> slave_peer(std::string_view name) const;
  /// On a master: the replicas that it has recently refused as slaves, as a map from replica name to reason.
  [[nodiscard]] std::map<std::string, std::string> recent_refusals(instant now) const;
  /// The replicas whose data or role conflicts with this replica's, as a map from replica name to explanation.
  [[nodiscard]] std::map<std::string, std::string> open_conflicts(instant now) const;
  /// Whether the database was recently restored or copied. That is so if this process became master on such a database,
  /// or if an earlier process did and no change has been made since.
  [[nodiscard]] bool is_just_restored() const;
  /// Whether the store has refused the last change, usually because the disk is full. This expires after a minute.
  [[nodiscard]] bool has_storage_trouble() const noexcept;
  [[nodiscard]] replication::status status() const;
  /// The problem that an operator must solve; empty if there is none. Cheaper than reading `status().trouble`.
  [[nodiscard]] std::string trouble() const;

 private:
  class state;
  explicit replica(std::unique_ptr<state> inner) noexcept;

  std::unique_ptr<state> state_;
};

}  // namespace muster::replication
