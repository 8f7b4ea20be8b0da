#pragma once

#include <map>
#include <memory>
#include <optional>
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
  std::optional<std::uint64_t> digest{};  ///< see `store::digest`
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

  // An operator's commands. One that conflicts with a running one fails with `conflict`; see states/commands.hpp.

  /// Makes `successor` the master, and completes once it serves. A master hands over to that active slave. A slave
  /// without a master promotes only itself, after the checks of a start; for `force`, see `options::force`.
  void handle_promotion(ticket id, const std::string& successor, bool force, instant now);
  /// Makes this empty replica the master of a new grid. Fails with `conflict` if any replica has data or is doing the
  /// same, and without `force` also if one of `options::locators` does not answer.
  void handle_bootstrap(ticket id, bool force, instant now);
  /// Pauses or resumes takeover, and completes once the arbiter has recorded that.
  void handle_takeover_pause(ticket id, bool pauses, instant now);
  /// Makes a replica save its data and copy the master's, and completes once it follows. Only a master can name another
  /// replica than itself.
  void handle_rejoin(ticket id, const std::string& name, instant now);
  /// The outcome of the last `ready::arbiter_call`.
  void handle_arbiter_answer(const result<arbiter::record>& answer, instant now);

  void handle_message(peer_id from, message received, instant now);
  /// The connection is gone; no message in either direction will arrive any more.
  void handle_peer_gone(peer_id peer, instant now);
  /// Passes on `store::digest`. Call it just before `handle_committed`.
  void set_digest(std::optional<std::uint64_t> digest) noexcept;
  /// The outcome of the last `ready::persist`.
  void handle_committed(const result<void>& outcome, instant now);
  /// The outcome of saving the last `ready::tail` to a file. On success it is the path of the file, for the operator.
  /// A *tail* is this replica's last changes, which it must drop because the master lacks them.
  void handle_tail_saved(const result<std::string>& outcome, instant now);
  /// Each replica that was asked has answered or is unreachable. `round` is from the question in `ready::discovery`.
  void handle_discovery_complete(std::uint64_t round, instant now);
  /// The search of this `round` has resolved `options::locators` to these addresses.
  void handle_locators(std::vector<std::string> addresses, std::uint64_t round);
  /// Reports how the search of this `round` has ended for one peer. `answered` means that the peer is this replica
  /// itself, or that its answer was already passed to `handle_message`.
  void handle_contact(const contact& outcome, std::uint64_t round);
  /// Removes an entry of `known_replicas`, because its address now belongs to another grid.
  void forget_replica(const replica_info& known, instant now);
  /// This replica's endpoints have changed, or have just become known. The replica announces them immediately.
  void handle_endpoints(bytes endpoints, instant now);
  /// Called when the client endpoints have opened. Other replicas may know only these endpoints, so two masters that
  /// start together can miss each other until now. Each therefore searches now, and again before it accepts its first
  /// change.
  void handle_listening(instant now);
  /// Reports that a node has seen a later term than this master's. Passing no `evidence` clears the report. A node's
  /// report is not enough to depose a master, so the master only searches for its successor, and `is_outdated`
  /// meanwhile.
  void handle_later_term(std::optional<std::string> evidence, instant now);
  void handle_tick(instant now);
  /// The process ends cleanly. The replica closes its sessions, so that no other replica has to wait for a timeout.
  /// An unanswered proposal fails with `outcome_unknown` if its commit has begun, and otherwise with `unavailable`.
  /// After this call, new proposals fail with `unavailable`, and messages and ticks are ignored.
  void handle_stop(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next; `instant_never` if no timer runs.
  [[nodiscard]] instant next_deadline() const;

  [[nodiscard]] role own_role() const noexcept;
  [[nodiscard]] phase current_phase() const noexcept;
  /// The terms and the last serial of the durable and published state.
  [[nodiscard]] const replication::history& history() const noexcept;
  [[nodiscard]] const durable_meta& meta() const noexcept;
  /// This replica has data to serve. A slave opens its client endpoints only then. A serving master always has data.
  [[nodiscard]] bool has_database() const noexcept;
  /// This slave should not serve yet; see `options::startup_catch_up_timeout`.
  [[nodiscard]] bool is_catching_up_after_start() const noexcept;
  /// This replica is a master and accepts changes.
  [[nodiscard]] bool accepts_changes() const noexcept;
  /// This replica accepts changes, has enough active slaves, and its store has not recently rejected a change.
  [[nodiscard]] bool can_acknowledge(instant now) const;
  /// This replica knows that it may lack changes, so it must not tell a client that something does not exist.
  [[nodiscard]] bool is_outdated() const noexcept;
  /// See `redirect_target`. It is set only while this replica `is_outdated`.
  [[nodiscard]] const std::optional<self_description>& better_replica() const noexcept;
  /// The arbiter's record shows a live master that this replica does not reach.
  [[nodiscard]] bool is_cut_off() const noexcept;
  /// This replica waits for a bootstrap: it is empty, so is the arbiter if there is one, and it has met no replica with
  /// data. It must stay reachable, so that the other replicas can learn that it is empty.
  [[nodiscard]] bool awaits_founding() const noexcept;
  /// See `process_memory::last_contact`.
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
  /// On a master: why it refuses the replicas that keep asking to follow it, by their names.
  [[nodiscard]] std::map<std::string, std::string> recent_refusals(instant now) const;
  /// See `divergence_reports::current`.
  [[nodiscard]] std::map<std::string, std::string> open_disputes(instant now) const;
  /// This process has started as master on a restored or copied database, or that database has had no change since.
  [[nodiscard]] bool is_just_restored() const;
  /// The store has refused the last change, usually because the disk is full.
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
