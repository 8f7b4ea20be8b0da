#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/common/peer_search.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// Searches for the master that a slave should follow, with a growing pause after each failure, and remembers why the
/// slave follows none. It is idle from the moment it has found a master until the next `search` or `back_off`.
class master_finder {
 public:
  explicit master_finder(shared_state& shared) noexcept : shared_{shared} {}

  void search(instant now);
  /// Counts a failure, and searches again after a pause.
  void back_off(instant now);
  /// Keeps any search running until `end`.
  void hold_search_until(instant end) noexcept { search_held_until_ = end; }
  void stop() noexcept { stage_ = stage::idle; }
  /// Forgets the blocker, the backoff and the answers to the last search.
  void reset();

  /// Records an answer to the running search. Returns whether it comes from a suitable master.
  bool handle_description(peer_id from, const description& received, instant now);
  void handle_search_complete(std::uint64_t round) noexcept { search_.handle_complete(round); }
  void handle_peer_gone(peer_id peer) noexcept { search_.handle_peer_gone(peer); }
  /// Called for each replica that describes itself while the slave has no session.
  void observe(const self_description& other, instant now);
  /// Begins the next search if the pause is over. Returns whether the caller must now call `finish_search`.
  [[nodiscard]] bool handle_tick(instant now);
  /// Returns the master to ask for a session. If there is none, reports why and backs off.
  [[nodiscard]] std::optional<peer_search::answer> finish_search(instant now);
  [[nodiscard]] instant next_deadline() const;

  /// Called when the slave has accepted a session.
  void handle_session_opened();
  /// Records whether the last session has ended because the master's process exited.
  void set_master_exited(bool has_exited) noexcept { has_seen_master_exit_ = has_exited; }
  /// Records that the slave cannot follow a master. Logs `text` unless the last failure had the same text.
  void report_refusal(event_kind kind, const std::string& replica, const std::string& text);
  /// Called after a success. Resets the backoff, and forgets the last failure so that a repetition is reported.
  void reset_failures();

  /// Why this slave follows no master, if an operator must act.
  [[nodiscard]] const std::optional<condition>& blocker() const noexcept { return blocker_; }
  [[nodiscard]] bool is_refused() const noexcept;
  /// The replicas that answered the last search. Not set if that search found a master.
  [[nodiscard]] const std::optional<std::vector<self_description>>& replicas_without_master() const noexcept {
    return replicas_without_master_;
  }
  [[nodiscard]] std::optional<instant> search_end() const noexcept { return search_end_; }
  /// Whether the master's process seems to have exited: the connection broke, or the master closed the last session
  /// with `session_unwanted` or `storage`. Other reasons, such as a timeout, a switchover or stepping down, do not
  /// count.
  [[nodiscard]] bool has_seen_master_exit() const noexcept { return has_seen_master_exit_; }

 private:
  enum class stage : std::uint8_t { idle, backing_off, searching };

  /// A master that has contacted this slave, and runs on a restored or cloned copy of its database. Its address is not
  /// stored on disk, because an operator may only be testing a restore.
  struct calling_copy {
    self_description master;
    std::uint64_t round{0};  ///< the last search round that began before this master first made contact
    instant last_call{};
  };

  /// Called when a master announces itself during a search. Makes the next search begin soon, because the current one
  /// may have asked that master before it was serving, and may now be waiting only for dead addresses.
  void hurry_search_for(const self_description& master, instant now);
  /// Whether `master` is serving, has this replica's database id, and has at least this replica's term number. If this
  /// replica has no database, any serving master is suitable.
  [[nodiscard]] bool is_suitable(const self_description& master) const;
  /// Rejects a master that lacks changes which this replica had before its database became corrupt.
  [[nodiscard]] follow_verdict check_against_loss(const self_description& master) const;
  /// Whether to skip `master` because it runs on a copy of the database of another master that has answered.
  [[nodiscard]] bool is_copy_of_other_master(const self_description& master) const;
  [[nodiscard]] std::optional<peer_search::answer> choose_master(instant now);
  void set_replica_set_from_search(instant now);
  /// Reports a master on a copied database that has contacted this slave, but that the search has not found.
  void report_unlisted_copy(instant now);

  shared_state& shared_;
  stage stage_{stage::idle};
  peer_search search_;
  instant backoff_end_{};
  instant search_held_until_{instant::min()};
  unsigned failures_{0};
  bool has_seen_master_exit_{false};
  term announced_term_;  ///< the term of the last master whose announcement has triggered a search
  std::optional<calling_copy> calling_copy_;
  std::optional<std::vector<self_description>> replicas_without_master_;
  std::optional<instant> search_end_;
  std::optional<condition> blocker_;
  std::string last_failure_;  ///< the message of the last failure, so that a repeated failure is reported only once
};

}  // namespace muster::grid::replication
