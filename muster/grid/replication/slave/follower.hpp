#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/common/discovery.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/slave/snapshot_receiver.hpp"
#include "muster/grid/replication/slave/tail_saver.hpp"

namespace muster::replication {

/// The receiving end of a replication session. A slave uses it to find and follow the master with the highest *term*
/// (the period of one master; each promotion begins a new one).
///
/// The follower applies changes in order, and acknowledges them once they are durable and visible to readers. When a
/// session ends, it pauses and searches again.
///
/// The master may lack this replica's newest changes, its *tail*. The follower normally saves the tail to a file and
/// drops it. But if it knows that a change in the tail was confirmed to its caller and stored on at least two replicas,
/// it refuses the master instead (see `check_follow`).
class follower {
 public:
  explicit follower(shared_state& shared) : shared_{shared} {}

  void start(instant now);

  void handle_description(peer_id from, const description& received, instant now);
  void handle_discovery_complete(std::uint64_t round) noexcept { discovery_.handle_complete(round); }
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
  /// Announces this replica's new endpoints.
  void announce_endpoints(instant now);
  /// Keeps any search for a master running until `end`, so that the slave opens no session before then.
  void hold_search_until(instant end) noexcept { search_held_until_ = end; }
  void stop();
  /// Stops following, because this replica is trying to become the master. Call `start` to follow again.
  void stand_for_master();
  /// Continues with work that had to wait while the store was busy with another write.
  void resume_writes(instant now);

  /// Whether a session is open or requested. If so, a master may know this replica by its current disk id.
  [[nodiscard]] bool has_asked_for_session() const noexcept { return session_ || stage_ == stage::opening; }
  [[nodiscard]] phase current_phase() const noexcept;
  /// Why this slave follows no master, if an operator must act.
  [[nodiscard]] const std::optional<condition>& obstacle() const noexcept { return obstacle_; }
  [[nodiscard]] std::optional<replica_info> current_master() const;
  [[nodiscard]] std::optional<peer_id> master_peer() const {
    return session_ ? std::optional{session_->peer} : std::nullopt;
  }
  /// Whether the slave has just started and should not serve yet; see `options::startup_catch_up_timeout`. Each call of
  /// `start` makes it true again, including the call after a failed claim to the master role.
  [[nodiscard]] bool is_catching_up_after_start() const noexcept { return startup_deadline_ != instant_never; }
  /// The replicas that answered the last search. Not set if that search found a master.
  [[nodiscard]] const std::optional<std::vector<self_description>>& replicas_without_master() const noexcept {
    return replicas_without_master_;
  }
  [[nodiscard]] std::optional<instant> search_end() const noexcept { return search_end_; }
  /// Whether the master's process seems to have exited: the connection broke, or the master closed the last session
  /// with `session_unwanted` or `storage`. Other reasons, such as a timeout, a switchover or stepping down, do not
  /// count.
  [[nodiscard]] bool has_seen_master_exit() const noexcept { return has_seen_master_exit_; }
  [[nodiscard]] bool is_writing() const noexcept {
    return shared_.is_saving_file || pending_write_ != write_kind::nothing;
  }

 private:
  enum class stage : std::uint8_t {
    stopped,
    backing_off,  ///< waits until `due_`, then searches
    searching,
    opening,  ///< waits until `due_` for the answer to `open`
    saving_tail,
    adopting,  ///< stores the master's list of terms (`history::terms`) before it acknowledges anything
    following,
    receiving,  ///< receives a snapshot
  };
  enum class write_kind : std::uint8_t { nothing, terms, changes, chunk, snapshot };

  /// A master that has contacted this slave, and runs on a restored or cloned copy of its database. Its address is not
  /// stored on disk, because an operator may only be testing a restore.
  struct calling_copy {
    self_description master;
    std::uint64_t round{0};  ///< the last search round that began before this master first made contact
    instant last_call{};
  };

  struct session {
    session_id id;
    peer_id peer;
    std::uint8_t version{1};  ///< the negotiated protocol version
    self_description master;
    catch_up_plan plan{catch_up_plan::log};
    std::uint64_t replica_set_version{0};
    instant last_received{};
    instant last_sent{};
    serial acknowledged{};             ///< the last change that the master has declared successful
    std::optional<append> deferred{};  ///< a message that arrived while the store was busy
    bool is_active{false};             ///< the master has said that this slave has caught up
  };

  // Finding a master and opening a session (in follower.cpp):
  void search(instant now);
  /// Called when a master announces itself during a search. Makes the next search begin soon, because the current one
  /// may have asked that master before it was serving, and may now be waiting only for dead addresses.
  void hurry_search_for(const self_description& master, instant now);
  void back_off(instant now);
  void finish_search(instant now);
  /// Whether `master` is serving, has this replica's database id, and has at least this replica's term number. If this
  /// replica has no database, any serving master is suitable.
  [[nodiscard]] bool is_suitable(const self_description& master) const;
  /// Rejects a master that lacks changes which this replica had before its database became corrupt.
  [[nodiscard]] follow_verdict check_against_loss(const self_description& master) const;
  /// Whether to skip `master` because it runs on a copy of the database of another master that has answered.
  [[nodiscard]] bool is_copy_of_other_master(const self_description& master) const;
  [[nodiscard]] std::optional<discovery::answer> choose_master(instant now);
  void set_replica_set_from_discovery(instant now);
  /// Reports a master on a copied database that has contacted this slave, but that the search has not found.
  void report_unlisted_copy(instant now);
  void open_session(const discovery::answer& upstream, instant now);
  /// Checks `received` and fills in `verdict`. If the check fails, ends the session and returns false.
  [[nodiscard]] bool accept(const opened& received, follow_verdict& verdict, instant now);
  void begin_session(instant now);
  void become_refused(event_kind kind, const std::string& replica, const std::string& text, instant now);

  // Handling an open session (in follower_session.cpp):
  [[nodiscard]] bool in_session(session_id id, peer_id from) const;
  /// The metadata to store before the first acknowledgement in a session.
  [[nodiscard]] durable_meta meta_as_slave() const;
  void apply(append received, instant now);
  void update_from_master(const append& received, instant now);
  void acknowledge(instant now);
  [[nodiscard]] bool replica_set_shows_own_endpoints() const;
  /// Called after a success. Resets the backoff, and forgets the last failure so that a repetition is reported.
  void reset_failures();
  void take_next_chunk(instant now);
  void begin_write(write_kind kind, commit next);
  void handle_apply_failure(const std::string& text, instant now);
  /// Ends the session. If `reason` is set, sends `closed` to the other side.
  void end_session(std::optional<refusal> reason, const std::string& text);
  void lose_master(const std::string& text, instant now);
  [[nodiscard]] duration silence_timeout() const;
  [[nodiscard]] instant stage_deadline() const;

  shared_state& shared_;
  stage stage_{stage::stopped};
  instant due_{};
  instant search_held_until_{instant::min()};
  instant startup_deadline_{instant_never};
  bool has_found_master_{false};
  unsigned failures_{0};
  discovery discovery_;
  std::optional<std::vector<self_description>> replicas_without_master_;
  std::optional<instant> search_end_;
  bool has_seen_master_exit_{false};
  term announced_term_;  // the term of the last master whose announcement has triggered a search
  std::optional<calling_copy> calling_copy_;
  bool has_new_endpoints_{false};  // the endpoints have changed since the last `open` message
  std::optional<condition> obstacle_;
  discovery::answer upstream_;  // the replica that was last asked for a session
  std::optional<session> session_;
  bool wants_snapshot_{false};
  tail_saver tail_{shared_};
  std::string last_failure_;  // the message of the last failure, so that a repeated failure is reported only once

  std::optional<snapshot_receiver> receiver_;
  write_kind pending_write_{write_kind::nothing};
  std::optional<session_id> writing_session_;  // the session that began `pending_write_`
};

}  // namespace muster::replication
