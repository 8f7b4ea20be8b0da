#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/common/peer_search.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/slave/master_finder.hpp"
#include "muster/grid/replication/slave/master_session.hpp"
#include "muster/grid/replication/slave/snapshot_receiver.hpp"
#include "muster/grid/replication/slave/tail_saver.hpp"

namespace muster::grid::replication {

/// The receiving end of a replication session. A slave uses it to find and follow the master with the highest *term*
/// (the period of one master; each promotion begins a new one).
///
/// The follower asks the master that its `master_finder` has chosen for a session, and performs the writes of that
/// `master_session`. When the session ends, the finder pauses and searches again.
///
/// The master may lack this replica's newest changes, its *tail*. The follower normally saves the tail to a file and
/// drops it. But if it knows that a change in the tail was confirmed to its caller and stored on at least two replicas,
/// it refuses the master instead (see `check_follow`).
class follower {
 public:
  explicit follower(shared_state& shared) : shared_{shared} {}

  void start(instant now);

  void handle_description(peer_id from, const description& received, instant now);
  void handle_search_complete(std::uint64_t round) noexcept { finder_.handle_search_complete(round); }
  void handle_opened(peer_id from, const opened& received, instant now);
  void handle_refused(peer_id from, const refused& received, instant now);
  void handle_append(peer_id from, append received, instant now);
  void handle_snapshot_chunk(peer_id from, snapshot_chunk received, instant now);
  /// Handles a master's notice that it has closed a session. Returns whether that was the current session.
  bool handle_closed(peer_id from, const closed& received, instant now);
  void handle_peer_gone(peer_id peer, instant now);
  void handle_tail_saved(const result<std::string>& outcome, instant now);
  /// Called when a write to the store ends. After an `io_error`, the caller stops the whole replica.
  void handle_committed(const result<void>& outcome, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;

  /// Called for each replica that describes itself. If `other` is a master with a higher term than the present master,
  /// the follower ends its session and searches again.
  void observe(const self_description& other, instant now);
  /// Announces this replica's new report.
  void announce_report(instant now);
  /// Keeps any search for a master running until `end`, so that the slave opens no session before then.
  void hold_search_until(instant end) noexcept { finder_.hold_search_until(end); }
  void stop();
  /// Stops following, because this replica is trying to become the master. Call `start` to follow again.
  void stand_for_master();
  /// Continues with work that had to wait while the store was busy with another write.
  void resume_writes(instant now);

  /// Whether a session is open or requested. If so, a master may know this replica by its current disk id.
  [[nodiscard]] bool has_asked_for_session() const noexcept { return session_ || open_deadline_; }
  [[nodiscard]] phase current_phase() const noexcept;
  [[nodiscard]] const master_finder& finder() const noexcept { return finder_; }
  [[nodiscard]] std::optional<replica_info> current_master() const;
  /// The master of the open session; null without one.
  [[nodiscard]] const self_description* master() const noexcept { return session_ ? &session_->master() : nullptr; }
  [[nodiscard]] std::optional<peer_id> master_peer() const {
    return session_ ? std::optional{session_->peer()} : std::nullopt;
  }
  /// Whether the slave has just started and should not serve yet; see `options::startup_catch_up_timeout`. Each call of
  /// `start` makes it true again, including the call after a failed claim to the master role.
  [[nodiscard]] bool is_catching_up_after_start() const noexcept { return startup_deadline_ != instant_never; }
  [[nodiscard]] bool is_writing() const noexcept { return shared_.is_saving_file || pending_write_; }

 private:
  /// A write in progress. Its data must reach the readers even if its session has ended meanwhile.
  struct pending_write {
    master_session::write_kind kind{};
    session_id session;
    std::shared_ptr<snapshot_receiver> snapshot;
  };

  void open_session(const peer_search::answer& upstream, instant now);
  /// Whether a message answers the pending `open`. If so, that request is no longer pending.
  [[nodiscard]] bool take_answer(peer_id from, std::uint64_t attempt);
  [[nodiscard]] bool in_session(session_id id, peer_id from) const { return session_ && session_->is(id, from); }
  /// Does what the session has asked for.
  void perform(master_session::step next, instant now);
  /// Ends the session, if there is one, and tells the master.
  void end_session(refusal reason, const std::string& text);
  void stop_following(const std::string& text);
  void become_refused(event_kind kind, const std::string& replica, const std::string& text, instant now);
  void lose_master(const std::string& text, instant now);
  void reset_failures();

  shared_state& shared_;
  // Unless the follower is stopped, exactly one of these three is at work.
  master_finder finder_{shared_};
  std::optional<instant> open_deadline_;  ///< set while the follower waits for the answer to `open`
  std::optional<master_session> session_;

  peer_search::answer upstream_;  ///< the replica that was last asked for a session
  instant startup_deadline_{instant_never};
  bool has_found_master_{false};
  bool has_new_report_{false};  ///< the report has changed since the last `open` message
  bool wants_snapshot_{false};
  tail_saver tail_{shared_};
  std::optional<pending_write> pending_write_;
};

}  // namespace muster::grid::replication
