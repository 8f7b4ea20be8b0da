#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/master/slave_session.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/status.hpp"

namespace muster::grid::replication {

/// The sending end of replication sessions. In a session, a master sends its changes to a slave, or any replica sends
/// its database to a replica that copies it.
///
/// This class admits and refuses sessions, helps slaves to catch up, sends them all durable changes, and drops slaves
/// that exceed their time limit. The class `leader`, not this one, answers the callers who proposed the changes.
class log_shipper {
 public:
  explicit log_shipper(shared_state& shared) noexcept : shared_{shared} {}

  void handle_open(peer_id from, const open& received, instant now);
  void handle_appended(peer_id from, const appended& received, instant now);
  void handle_snapshot_received(peer_id from, const snapshot_received& received, instant now);
  /// Handles another replica's notice that it has closed a session. Returns false if this object has no such session.
  bool handle_closed(peer_id from, const closed& received, instant now);
  void handle_peer_gone(peer_id peer, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;

  /// Sends new durable changes to all slaves that are ready for them.
  void ship_all(instant now);
  /// Updates the `replica_set` (the master and its active slaves) and sends it to the slaves. Called when this
  /// replica begins to serve as master, when its report changes, and when its active slaves change.
  void refresh_replica_set(instant now);
  /// Sends a heartbeat now to each active slave that has no changes in flight.
  void ping_active(instant now);
  /// Returns whether each active slave has echoed this version of the replica set, or a later one. Sends the version to
  /// idle slaves that lack it. The master uses a new version as a nonce to recognize fresh answers, because slaves of
  /// all releases echo it.
  [[nodiscard]] bool await_echo(std::uint64_t version, instant now);
  [[nodiscard]] bool has_answered_ping(std::string_view name) const;
  /// Ends the session of this slave, and tells it to become the master. Does nothing unless the slave is active and
  /// holds every change.
  void designate(std::string_view successor, const std::string& text);
  void close_all(refusal reason, const std::string& text);
  /// Closes all sessions, and removes the slaves from the `replica_set`.
  void end_term(refusal reason, const std::string& text);

  /// Before the master answers the caller of a change, it waits for the slaves that are *active* (caught up) or
  /// *joining* (almost caught up). Returns the last change that all these slaves hold. Without such slaves, returns
  /// this replica's last change.
  [[nodiscard]] serial matched_by_all() const;
  [[nodiscard]] bool answers_wait_for_slaves() const;
  [[nodiscard]] std::size_t active_count() const;
  /// The log must keep the changes after this serial, because at least one slave still needs them.
  [[nodiscard]] serial log_needed_after() const;
  [[nodiscard]] std::vector<slave_status> slaves() const;
  [[nodiscard]] bool is_active(peer_id peer) const;
  [[nodiscard]] bool is_active(const listed_replica& replica) const;
  /// The slaves that the arbiter's record may list: those that are active, use an arbiter, and have all changes up to
  /// `needed`.
  [[nodiscard]] std::vector<listed_replica> listable_slaves(serial needed) const;
  /// Whether the slave with this name was refused, and has not been admitted since. The temporary refusals `not_master`
  /// and `not_ready` do not count.
  [[nodiscard]] bool has_refused(const std::string& name) const { return reported_refusals_.contains(name); }
  /// The replicas that were recently refused as slaves, as a map from replica name to reason.
  [[nodiscard]] std::map<std::string, std::string> recent_refusals(instant now) const;
  /// The connection to the active slave with this name.
  [[nodiscard]] std::optional<peer_id> peer_of(std::string_view name) const;

 private:
  using sessions = std::map<session_id, slave_session>;

  struct reported_refusal {
    std::string message;
    instant repeated_at;
  };
  struct objection {
    refusal reason{};
    std::string message;
  };

  /// Why this replica refuses the session; nothing if it accepts.
  [[nodiscard]] std::optional<objection> reason_to_refuse(const open& received, const follow_verdict& verdict) const;
  void refuse(peer_id from, const open& received, objection cause, instant now);
  void admit(peer_id from, const open& received, const follow_verdict& verdict, instant now);

  [[nodiscard]] slave_session* find(session_id id, peer_id from);
  void close_unknown_session(peer_id from, session_id id);
  void start_snapshot(slave_session& slave, instant now);
  void send_chunks(slave_session& slave, instant now);
  void ship(slave_session& slave, instant now);
  void resend(slave_session& slave, instant now);
  /// Whether the log still holds the changes that the slave needs. If not, drops the slave.
  [[nodiscard]] bool ensure_log_covers(slave_session& slave, instant now);
  void send_append(slave_session& slave, std::vector<log_entry> entries, instant now);
  /// To become active, a slave must hold at least every change whose success the master has reported to a caller.
  [[nodiscard]] bool may_become_active(const slave_session& slave, instant now) const;
  void become_active(slave_session& slave, instant now);
  /// The time at which the slave will exceed one of two time limits. The first limit is for its next answer, and the
  /// second for the oldest change that it has not acknowledged. The second limit catches a slave that answers each
  /// message in time but still falls behind. Without it, callers could wait forever.
  [[nodiscard]] instant overdue_at(const slave_session& slave) const;
  void forget_delivered_commits();
  void delay_join(const std::string& name, instant now);
  /// Called when the slave has exceeded its time limit. May destroy `slave`.
  void handle_overdue(slave_session& slave, instant now);
  void answer_open(slave_session& slave);
  /// Ends the session: sends the reason to the slave, and removes the slave.
  void close_session(slave_session& slave, refusal reason, const std::string& text, instant now);
  /// Removes the slave. An empty `reason` means that its connection broke.
  void remove_session(slave_session& slave, std::optional<refusal> reason, const std::string& text, instant now);

  struct durable_commit {
    serial through;
    instant durable_at;
  };

  shared_state& shared_;
  sessions sessions_;
  /// The commits that an active or joining slave may still lack, oldest first.
  std::deque<durable_commit> undelivered_;
  /// Slaves, by name, that recently failed to store or apply changes, or stored them too slowly. Until the given time,
  /// callers do not wait for such a slave while it catches up. `delay_join` adds a slave.
  std::map<std::string, instant> join_not_before_;
  /// The last refusal that was logged, by slave name. A refused slave keeps retrying, but a repeat is not logged.
  std::map<std::string, reported_refusal> reported_refusals_;
};

}  // namespace muster::grid::replication
