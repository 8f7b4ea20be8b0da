#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/inputs.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/state_machine.hpp"
#include "muster/grid/replication/status.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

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
///       if (!effects.persist) continue;
///       const auto outcome = store.commit(std::move(*effects.persist));
///       replica.handle_committed(outcome, store.digest(), now());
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
  /// Runs an operator's command. One that conflicts with a running command fails with `conflict`; see
  /// states/commands.hpp.
  void handle_command(ticket id, const operator_command& command, instant now);

  /// The outcome of the last `ready::arbiter_call`.
  void handle_arbiter_answer(const result<arbiter::record>& answer, instant now);
  void handle_message(peer_id from, message received, instant now);
  /// The connection is gone; no message in either direction will arrive any more.
  void handle_peer_gone(peer_id peer, instant now);
  /// The outcome of the last `ready::persist`, and the value of `store::digest` after it.
  void handle_committed(const result<void>& outcome, std::optional<std::uint64_t> digest, instant now);
  /// The outcome of saving the last `ready::tail` to a file. On success it is the path of the file, for the operator.
  /// A *tail* is this replica's last changes, which it must drop because the master lacks them.
  void handle_tail_saved(const result<std::string>& outcome, instant now);
  /// Reports the progress of a search for replicas. `round` is from the question in `ready::search`. Pass each event
  /// when it happens, because the replica may decide at its own deadline, before the search is complete.
  void handle_search(std::uint64_t round, const search_event& progress, instant now);
  /// Removes an entry of `meta().known_replicas`, because an operator has retired that replica.
  void forget_replica(const replica_info& known, instant now);
  /// Clears the report of an entry of `meta().known_replicas`, because its address now belongs to another grid. The
  /// name stays, so the replica counts as missing and not as retired.
  void forget_address(const replica_info& known, instant now);
  /// Sets the replicas that should succeed the master only if no other can. This only orders the candidates of an
  /// automatic failover or switchover.
  void set_last_choices(std::set<std::string> names);
  /// This replica's report has changed, or has just become known. The replica announces it immediately.
  void handle_report(bytes report, instant now);
  /// Called when the client endpoints have opened. A master that knows other replicas and has no arbiter then searches
  /// for other masters, and again before it accepts its first change. Two masters that start together may have missed
  /// each other so far, because each may know only the other's client endpoints.
  void handle_listening(instant now);
  /// Reports that a node has seen a later term than this master's. Passing no `evidence` clears the report. A node's
  /// report is not enough to depose a master, so the master only searches for its successor, and is stale meanwhile.
  void handle_later_term(std::optional<std::string> evidence, instant now);
  void handle_tick(instant now);
  /// Called when the process shuts down cleanly. The replica closes its sessions, so that no other replica has to wait
  /// for a timeout. An unanswered proposal fails with `outcome_unknown` if its commit has begun, and otherwise with
  /// `unavailable`. After this call, new proposals fail with `unavailable`, and messages and ticks are ignored.
  void handle_stop(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next; `instant_never` if no timer runs.
  [[nodiscard]] instant next_deadline() const;

  // Three views of the replica, from the cheapest to the most detailed.
  [[nodiscard]] replication::basic_status basic_status() const;
  [[nodiscard]] health_status health(instant now) const;
  [[nodiscard]] replication::status status() const;

  /// The terms and the last serial of the data that is on disk and visible to readers.
  [[nodiscard]] const replication::history& history() const noexcept;
  [[nodiscard]] const durable_meta& meta() const noexcept;
  /// On a master: whether this peer is an active slave. Servers register their adapters and processes with any
  /// replica, but only an active slave may forward such a registration to the master.
  [[nodiscard]] bool is_active_slave(peer_id peer) const;

 private:
  class state;
  explicit replica(std::unique_ptr<state> inner) noexcept;

  std::unique_ptr<state> state_;
};

}  // namespace muster::grid::replication
