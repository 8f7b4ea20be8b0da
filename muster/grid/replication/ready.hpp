#pragma once

// A replica does no I/O itself, but returns *effects*, such as messages to send. The *driver* is the code that gets the
// effects from `replica::poll_ready` and carries them out.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/arbiter.hpp"
#include "muster/base/result.hpp"
#include "muster/base/strong.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

/// The number that the caller gives to a proposal, a barrier or a command. The `completion` carries the same number.
using ticket = strong<struct ticket_tag, std::uint64_t>;

/// A message to send. `version` is the protocol version in which to encode it.
struct outgoing {
  peer_id to;
  std::uint8_t version{0};
  message content;
};

/// The answer to a proposed change, or to a barrier (a request to wait for all earlier proposals).
struct completion {
  ticket id;
  /// The serial (sequence number) of the change; for a barrier, that of the last change before it. Errors:
  /// - the error of `state_machine::stage_proposal`: nothing has changed, and the rejection depends only on
  ///   acknowledged changes;
  /// - `not_master`, `unavailable` (too few active slaves), `limit_exceeded`, `storage_full`: nothing has changed;
  /// - `outcome_unknown`: this master has committed the change, but has stepped down since, or too few slaves have it;
  /// - `io_error`: the storage failed, and the change may or may not be stored. The process exits.
  result<serial> outcome;
};

/// Asks the driver to send `question` to every replica that it can reach: those that it finds through Ice's default
/// locator or by multicast discovery, and those in `known_replicas`, which this replica has met before.
struct search_request {
  describe question;
  std::vector<replica_info> known_replicas;
  /// The names of former replicas, by host. The core leaves this empty, for its driver to fill in.
  std::multimap<std::string, std::string> forgotten_replicas{};
};

/// Asks the driver to save a *diverged tail*: this replica's last changes, which it must drop because the master lacks
/// them. The driver writes them durably to a new file beside the database.
struct save_tail {
  std::string suggested_name;  ///< a file name of letters, digits, '-' and '.'
  bytes content;               ///< encoded as in diverged_tail.hpp
  /// Whether an operator must review these changes: callers may have been told that they succeeded, and no operator has
  /// asked to discard them.
  bool needs_decision{false};
};

enum class event_kind : std::uint8_t {
  // Events of a starting replica or a master:
  master_serving,      ///< this replica serves as master
  term_begun,          ///< a new term begins, after a promotion, with a new database or because of --force
  startup_unanswered,  ///< a known replica did not answer the starting master's `describe`
  start_forced,        ///< --force has overridden a reason to refuse the master's start; the message gives it
  start_refused,       ///< the process must exit; the message says why and what to do
  stepped_down,        ///< this master accepts no more changes
  other_master_seen,   ///< this master has met a master of another database, or is read-only and has met any master
  slave_opened,        ///< a slave has a session; the message says how it catches up
  slave_active,        ///< a slave has caught up; the master waits for its acknowledgements
  slave_dropped,       ///< the session of a slave has ended; `reason` is set unless its connection broke
  snapshot_sent,       ///< another replica has received a whole snapshot; the message gives its serial
  slave_refused,       ///< this replica has refused a slave's request for a session
  // Events of a slave:
  no_master,           ///< no master answers; the slave serves its own copy, if it has one
  master_found,        ///< the slave has a session with a master
  slave_caught_up,     ///< the slave is active
  master_lost,         ///< the session with the master has ended
  refused_by_master,   ///< the master refused the slave, which continues to serve its copy
  refused_master,      ///< the slave refused a master because of a different database, a lower term or a split brain
  snapshot_installed,  ///< the slave serves a new copy; `event::serial` is the snapshot's last change
  apply_failed,        ///< the slave cannot apply a change or a snapshot, and starts to catch up again
  tail_saved,          ///< a diverged tail was saved; the message names the file
  tail_not_saved,      ///< a diverged tail was not saved: it is not in the log any more, or the file cannot be written
  // Events of both masters and slaves:
  became_slave,     ///< this replica gave up the master role in a switchover, or found that it must not be master
  data_differs,     ///< another replica's data or role conflicts with this replica's; see `divergence_reports`
  storage_refused,  ///< a commit failed and changed nothing
  storage_failed,   ///< the store has failed, so the process must exit
  // Events that occur only with an arbiter:
  took_over,         ///< this replica has become the master; the message gives the reason
  record_changed,    ///< the arbiter's list of replicas has changed, or automatic failover was paused or resumed
  takeover_trouble,  ///< the arbiter fails, the leadership is unconfirmed, or an operator must decide
};

[[nodiscard]] std::string_view to_string(event_kind value) noexcept;

/// An event for the operator's log. A replica reports only what an operator must act on or may need to trace later.
struct event {
  event_kind kind{};
  std::string replica;         ///< the replica that the event is about; may be empty
  replication::serial serial;  ///< this replica's last change at that moment
  std::string message;         ///< a full explanation, which is understandable without the other fields
  std::optional<refusal> reason{};
};

/// The effects that the driver must perform, preferably in the order of the members. Any order is safe, because effects
/// that must follow a commit appear only after `handle_committed`. The members' order is faster: if `messages` are sent
/// before `persist` is committed, the slaves store one batch of changes while the master commits the next.
struct ready {
  std::vector<outgoing> messages;
  std::vector<completion> completions;
  std::vector<event> events;
  /// The replicas that serve now, if the list has changed. The registry passes their endpoints on to clients.
  std::shared_ptr<const replica_set> replicas;
  /// A search for replicas to start. Report its progress and its end to `handle_search`. If the end is not reported,
  /// this replica waits for more answers until a timeout.
  std::optional<search_request> search;
  /// A request to send to the arbiter. Pass the answer to `handle_arbiter_answer`; no further request comes before
  /// that.
  std::optional<arbiter::request> arbiter_call;
  /// Dropped changes to save in a file. Pass the outcome to `handle_tail_saved`; the next `tail` comes only after that.
  std::optional<save_tail> tail;
  /// If set, back up the whole database and pass the backup's directory to `handle_tail_saved`. Never set together with
  /// `tail`.
  bool saves_database{false};
  /// Commit this to the store, and pass the outcome to `handle_committed`. The next `persist` comes only after that.
  std::optional<commit> persist;

  [[nodiscard]] bool empty() const noexcept {
    return messages.empty() && completions.empty() && events.empty() && !replicas && !search && !arbiter_call &&
           !tail && !saves_database && !persist;
  }
};

}  // namespace muster::grid::replication
