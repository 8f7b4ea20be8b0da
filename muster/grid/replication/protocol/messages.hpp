#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/strong.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/shared_bytes.hpp"
#include "muster/grid/replication/store.hpp"

/// The messages between replicas. The replication core treats them as datagrams: they may be lost, duplicated and
/// reordered. message_codec.hpp has their encoding and versions; framing.hpp splits large ones for the transport.
namespace muster::grid::replication {

/// A connection to another replica process, numbered by the code that drives the core. An id is never reused for
/// another process.
using peer_id = strong<struct peer_id_tag, std::uint64_t>;
/// The session of a slave with its master, or of a replica that copies another one's database. Random and never reused.
using session_id = strong<struct session_id_tag, std::uint64_t>;

enum class role : std::uint8_t { master, slave };

/// The present activity of a replica. Each comment begins with the roles that can be in the phase.
enum class phase : std::uint8_t {
  asking,         ///< master: asks the replicas that it knows whether it may serve
  copying,        ///< either role: copies another replica's database, e.g. for --initdb-from-replica
  storing_role,   ///< either role: stores its role (a master also database id and term); printed as "beginning"
  serving,        ///< master: accepts changes
  stepped_down,   ///< master: has met another master or a later term, and cannot follow a successor yet
  searching,      ///< slave: looks for the master of the highest term
  opening,        ///< slave: has asked a master for a session
  catching_up,    ///< slave: receives the changes that it missed, one by one or as a snapshot
  active,         ///< slave: holds every change whose success the master has reported to a caller
  refused,        ///< slave: the master refused it, or it refused the master; reports why, and tries again at intervals
  start_refused,  ///< either role: is not allowed to start; the process logs the reason and exits
  failed,         ///< either role: the storage failed; the process exits
  read_only,      ///< master, with --readonly: answers reads, but accepts no changes or slaves; printed as "showing"
};

[[nodiscard]] std::string_view to_string(role value) noexcept;
[[nodiscard]] std::string_view to_string(phase value) noexcept;

/// The versions of the session messages that a replica supports, from `min` to `max` inclusive.
struct version_range {
  std::uint8_t min{1};
  std::uint8_t max{1};

  friend bool operator==(const version_range&, const version_range&) = default;
};

/// The highest version that both ranges contain; nothing if there is none.
[[nodiscard]] std::optional<std::uint8_t> common_version(version_range left, version_range right) noexcept;

/// A replica's name, and its report, which includes its endpoints. The registry encodes the report; it is opaque here.
struct replica_info {
  std::string name;
  bytes report;

  friend bool operator==(const replica_info&, const replica_info&) = default;
};

/// The replicas that serve now: the master first, if there is one, then the slaves by name. A master lists its active
/// slaves. A slave uses its master's list. A slave without a master lists itself and the replicas that it can reach.
struct replica_set {
  std::uint64_t version{0};  ///< rises whenever the list changes; each process counts on its own
  bool master_first{false};  ///< the first replica is the master
  std::vector<replica_info> replicas;

  friend bool operator==(const replica_set&, const replica_set&) = default;
};

/// The data that distinguishes a replica from a clone of it. Only the handshake carries it.
struct evidence {
  bool has_active_slaves{false};
  std::optional<std::uint64_t> digest{};       ///< the sum of the checksums of all rows; see `store::digest`
  std::optional<std::uint64_t> last_change{};  ///< the checksum of change `history::last`, if the log has it

  friend bool operator==(const evidence&, const evidence&) = default;
};

/// A replica's identity, state and history of changes, as it describes itself to others.
struct self_description {
  version_range versions;
  std::string name;
  uuid incarnation;  ///< random for each process; distinguishes processes with the same name
  replication::role role{role::slave};
  replication::phase phase{phase::searching};
  replication::history history;
  bytes report;
  uuid disk{};  ///< the disk's id, if the replica has an arbiter; only handshake messages carry it
  replication::evidence evidence{};

  friend bool operator==(const self_description&, const self_description&) = default;
};

// --- Handshake. Its layout is the same in all versions, so that any two replicas can at least refuse each other. ---

/// Asks a replica to describe itself. `from` describes the sender.
struct describe {
  std::uint64_t round{0};  ///< numbers the sender's searches for other replicas; the answer repeats it
  self_description from;
  std::vector<std::string> remembered{};  ///< the names of the sender's known replicas
  friend bool operator==(const describe&, const describe&) = default;
};

/// The answer to `describe`.
struct description {
  std::uint64_t round{0};
  self_description from;
  friend bool operator==(const description&, const description&) = default;
};

enum class open_purpose : std::uint8_t {
  follow,  ///< to be a slave of this master
  copy,    ///< to copy one snapshot (--initdb-from-replica, rejoin or resync); any replica with data can send one
};

/// Asks for a session.
struct open {
  std::uint64_t attempt{0};  ///< the sender's number for this attempt; the answer repeats it
  open_purpose purpose{open_purpose::follow};
  bool wants_snapshot{false};  ///< set if the sender has failed to apply a change from the master's log
  self_description from;
  friend bool operator==(const open&, const open&) = default;
};

/// Why a replica refuses or ends a session.
enum class refusal : std::uint8_t {
  not_master,         ///< this replica is a slave: ask another one
  not_ready,          ///< this replica is starting, has no data yet, or has too many sessions: try again
  no_common_version,  ///< one of the two replicas must be upgraded
  other_database,     ///< the two replicas hold different databases
  lost_acknowledged,  ///< the master lacks changes that the slave knows to be acknowledged
  lower_term,         ///< the master's term is lower than the slave's
  split_brain,        ///< two masters began terms independently: the terms have the same number but different ids
  duplicate_name,     ///< another replica with this name is running
  missed_bound,       ///< the other side missed a time limit: open a new session
  log_overrun,        ///< the master's log no longer has the changes that the slave needs: open a new session
  stepped_down,       ///< this master has met another one and accepts no more changes
  session_unwanted,   ///< e.g. the sender is shutting down or rejects a certificate; printed as "asked_to_leave"
  storage,            ///< the sender's storage refused a change; the message says why
  cannot_apply,       ///< the sender cannot apply a change or a snapshot
  handed_over,        ///< only in `closed`: the master has resigned, and the receiver succeeds it
};

[[nodiscard]] std::string_view to_string(refusal value) noexcept;

/// The negative answer to `open`.
struct refused {
  std::uint64_t attempt{0};
  refusal reason{};
  std::string message;  ///< for the operator: the reason and what to do
  self_description from;
  friend bool operator==(const refused&, const refused&) = default;
};

// --- Session messages, in the negotiated version. The replica that opened the session sends `appended` and
// `snapshot_received`; the other one sends `opened`, `append` and `snapshot_chunk`; both send `closed`. ---

enum class catch_up_plan : std::uint8_t { log, snapshot };

/// The positive answer to `open`. The master sends nothing more until the slave answers with `appended` or
/// `snapshot_received`. If `plan` is `log`, the slave stores the master's terms (`from.history.terms`) before it
/// answers.
struct opened {
  std::uint64_t attempt{0};
  session_id session;
  std::uint8_t version{1};
  catch_up_plan plan{catch_up_plan::log};
  self_description from;
  /// The serving replicas. In a session that copies the database, it holds all replicas that the sender knows.
  replica_set replicas;
  friend bool operator==(const opened&, const opened&) = default;
};

/// The maximum number of changes in one message. This bounds the memory that a reader needs for a message of very small
/// changes.
inline constexpr std::size_t message_entries_max = 65'536;

/// Carries consecutive changes from the master to a slave; without changes it is a heartbeat. The slave answers with
/// `appended`.
struct append {
  session_id session;
  term master_term;
  serial previous;                      ///< the serial before the first entry
  std::vector<log_entry> entries;       ///< numbered from next(previous) on without a gap
  serial acknowledged;                  ///< the master's `history::acknowledged`; may exceed this slave's last change
  bool active{false};                   ///< the master counts this slave as active
  std::optional<replica_set> replicas;  ///< omitted if the slave already has version `replica_set_version`
  std::uint64_t replica_set_version{0};
  bool lacks_arbiter{false};  ///< the master's calls to the arbiter fail; sent from `version_with_arbiter_state` on
  friend bool operator==(const append&, const append&) = default;
};

/// The slave has stored all changes up to `last`, and has made them visible to its readers.
struct appended {
  session_id session;
  serial last;
  std::uint64_t replica_set_version{0};
  /// The slave's report, if it has changed since `open` and the replica set still shows the old one.
  std::optional<bytes> report{};
  friend bool operator==(const appended&, const appended&) = default;
};

/// A part of a snapshot. The last chunk carries no rows: its content is the digest of all rows as a u64, or empty.
struct snapshot_chunk {
  session_id session;
  std::uint64_t index{0};  ///< chunks are numbered from 0
  bool is_last{false};
  shared_bytes content;
  /// The sender's history when it took the snapshot; the same in all chunks.
  replication::history history;
  /// In the last chunk: the changes after `history.acknowledged`. The snapshot already includes their effects. The
  /// receiver keeps them in its log, because it must save them to a file if a later master lacks them.
  std::vector<log_entry> recent;
  friend bool operator==(const snapshot_chunk&, const snapshot_chunk&) = default;
};

/// The slave has stored all chunks below `next_index`. Once that includes the last chunk, the snapshot is durable and
/// visible to the slave's readers.
struct snapshot_received {
  session_id session;
  std::uint64_t next_index{0};
  friend bool operator==(const snapshot_received&, const snapshot_received&) = default;
};

/// Ends the session; either side may send it.
struct closed {
  session_id session;
  refusal reason{};
  std::string message;
  friend bool operator==(const closed&, const closed&) = default;
};

/// Carries an operator's order to copy the master's database, or the replica's answer. The master repeats the order
/// until it has the outcome, and the replica answers each time. The message needs no session.
struct rejoin {
  enum class step : std::uint8_t { order, working, done, failed };

  uuid id;
  step reached{};
  std::string text;  ///< the reason, if the rejoin has failed
  self_description from;
  friend bool operator==(const rejoin&, const rejoin&) = default;
};

using message = std::variant<describe, description, open, refused, opened, append, appended, snapshot_chunk,
                             snapshot_received, closed, rejoin>;

/// The sender that a handshake message, an `opened` or a `rejoin` claims to come from. Null for the other messages:
/// they belong to a session that began with a handshake.
[[nodiscard]] const self_description* claimed_sender(const message& received);

}  // namespace muster::grid::replication
