#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/replication/common/peer_search.hpp"
#include "muster/grid/replication/slave/snapshot_receiver.hpp"
#include "muster/grid/replication/slave/tail_saver.hpp"

namespace muster::grid::replication {

/// Replaces this replica's database with a snapshot of another replica, the *source*, which may have any role. The
/// caller has decided that this is right, and keeps the replica in the phase `copying` until there is an `outcome`.
///
///     [searching] -> opening -> [saving_tail] -> receiving <-> storing
///          ^                                         |
///          +------------- backing_off                +-> installing -> ended
///
/// One commit swaps the databases, so the old one stays whole after any failure or crash. If the source has the same
/// database, the changes that only this replica has are first saved to a file.
class database_copy {
 public:
  /// Starts a copy for --initdb-from-replica. It searches for the source by its name, and makes up to three attempts.
  /// The replica's role is decided afterwards, by the normal startup.
  database_copy(shared_state& shared, std::string source_name, instant now);
  /// Starts a copy on a running replica, with a single attempt over an open connection. Afterwards the replica is a
  /// slave, whatever role is configured, unless it is a master that has just recovered its corrupt database
  /// (`restores_lost_master`).
  database_copy(shared_state& shared, const peer_search::answer& source, instant now);

  void handle_description(peer_id from, const description& received, instant now);
  void handle_search_complete(std::uint64_t round) noexcept { search_.handle_complete(round); }
  void handle_opened(peer_id from, const opened& received, instant now);
  void handle_refused(peer_id from, const refused& received, instant now);
  void handle_snapshot_chunk(peer_id from, snapshot_chunk received, instant now);
  void handle_closed(peer_id from, const closed& received, instant now);
  void handle_peer_gone(peer_id peer, instant now);
  void handle_tail_saved(const result<std::string>& file, instant now);
  void handle_committed(const result<void>& stored, instant now);
  /// Stores received chunks and handles timeouts. Call it after each input, and at `next_deadline`.
  void advance(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  /// Cancels the copy, unless it has ended. No write may be pending.
  void cancel();
  /// Called when the process exits. A write that has begun may still complete.
  void stop() { close(refusal::session_unwanted, fmt::format("replica '{}' is shutting down", shared_.options.name)); }

  /// The result of the copy; set once the copy has ended and no write is in progress.
  [[nodiscard]] const std::optional<result<void>>& outcome() const noexcept { return outcome_; }
  /// The source replica, and the other replicas that the source knows.
  [[nodiscard]] const std::vector<replica_info>& replicas() const noexcept { return replicas_; }

 private:
  enum class occasion : std::uint8_t { at_start, while_running };
  enum class stage : std::uint8_t {
    backing_off,
    searching,
    opening,
    saving_tail,
    receiving,
    storing,
    installing,
    ended
  };

  void enter(stage next, instant deadline = instant_never) noexcept;
  void search(instant now);
  [[nodiscard]] bool is_source(const self_description& other) const;
  void choose_source(instant now);
  void open_session(peer_id source, instant now);
  [[nodiscard]] bool is_awaited(std::uint64_t attempt, peer_id from) const noexcept;
  [[nodiscard]] bool is_in_session(session_id id, peer_id from) const noexcept;
  void continue_receiving(instant now);
  void acknowledge(instant now);
  void store_next_chunk();
  [[nodiscard]] durable_meta meta_after(const history& copied) const;

  void close(refusal reason, const std::string& text);
  /// Handles the loss of the connection or session with the source. A write in progress completes first.
  void lose_source(const std::string& cause, instant now);
  void retry_or_give_up(const std::string& text, instant now);
  void give_up(refusal reason, const std::string& text);

  shared_state& shared_;
  const occasion occasion_;
  const std::string source_name_;
  stage stage_{stage::backing_off};
  instant deadline_{instant_never};  ///< when the current stage times out
  std::uint64_t attempt_{1};
  peer_search search_;
  peer_id source_;
  std::optional<opened> session_;
  std::string session_end_;  ///< why the last session has ended
  instant acknowledgement_due_{};
  tail_saver tail_{shared_};
  std::optional<snapshot_receiver> receiver_;
  std::vector<replica_info> replicas_;
  std::optional<result<void>> outcome_;
};

}  // namespace muster::grid::replication
