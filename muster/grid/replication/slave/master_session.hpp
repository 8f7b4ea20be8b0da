#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/common/peer_search.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/slave/snapshot_receiver.hpp"

namespace muster::grid::replication {

/// One session of a slave with its master. It applies the master's changes or its snapshot in order, and acknowledges
/// them once they are durable and visible to readers.
///
/// The session sends its own messages. It leaves writes and its own end to its owner, by returning a `step`, because a
/// write can outlive the session that began it.
class master_session {
 public:
  enum class write_kind : std::uint8_t { terms, changes, chunk, snapshot };

  /// The owner must commit `content`, show it to readers, and then call `handle_stored`.
  struct write {
    write_kind kind{};
    commit content;
    std::shared_ptr<snapshot_receiver> snapshot{};  ///< for the kind `snapshot`: the state to install
  };
  /// The master's data cannot be applied. The owner must end the session.
  struct apply_failure {
    std::string text;
    bool needs_snapshot{false};  ///< the next session must not continue from the log
  };
  /// The master is silent or unusable. The owner must end the session.
  struct master_lost {
    refusal reason{};
    std::string notice;  ///< the text for the master
    std::string cause;   ///< the text for this replica's log
  };
  using step = std::variant<std::monostate, write, apply_failure, master_lost>;

  /// `granted` is the answer of `upstream` to `open`. The session acknowledges nothing before `begin`.
  master_session(shared_state& shared, const peer_search::answer& upstream, const opened& granted, instant now);

  /// Decides whether this slave can follow the master in the way that the master has planned.
  [[nodiscard]] follow_verdict check_master() const;
  [[nodiscard]] step begin(instant now);

  /// The caller must first check these two messages with `is`.
  [[nodiscard]] step handle_append(append received, instant now);
  [[nodiscard]] step handle_snapshot_chunk(snapshot_chunk received, instant now);
  [[nodiscard]] step handle_stored(write_kind kind, instant now);
  [[nodiscard]] step handle_tick(instant now);
  /// Continues with work that had to wait while the store was busy with another write.
  [[nodiscard]] step resume_writes(instant now);
  /// Adds this replica's report to each acknowledgement, until the master's replica set shows it.
  void announce_report(instant now);
  /// Tells the master that the session has ended.
  void close(refusal reason, const std::string& text);
  [[nodiscard]] instant next_deadline() const;

  [[nodiscard]] bool is(session_id id, peer_id peer) const noexcept { return id_ == id && peer_ == peer; }
  [[nodiscard]] session_id id() const noexcept { return id_; }
  [[nodiscard]] peer_id peer() const noexcept { return peer_; }
  [[nodiscard]] const self_description& master() const noexcept { return master_; }
  [[nodiscard]] bool has_begun() const noexcept { return stage_ != stage::granted; }
  /// Whether the master has said that this slave has caught up.
  [[nodiscard]] bool is_active() const noexcept { return is_active_; }

 private:
  enum class stage : std::uint8_t {
    granted,
    adopting,   ///< stores the master's list of terms (`history::terms`) before it acknowledges anything
    receiving,  ///< receives a snapshot
    following,
  };

  /// The metadata to store before the first acknowledgement.
  [[nodiscard]] durable_meta meta_as_slave() const;
  [[nodiscard]] step adopt_terms(instant now);
  [[nodiscard]] step apply(append received, instant now);
  [[nodiscard]] step take_next_chunk();
  void update_from_master(const append& received, instant now);
  void acknowledge(instant now);
  [[nodiscard]] bool replica_set_shows_own_report() const;
  [[nodiscard]] instant silence_deadline() const;

  shared_state& shared_;
  const session_id id_;
  const peer_id peer_;
  const std::uint8_t version_;  ///< the negotiated protocol version
  const catch_up_plan plan_;
  const bool master_has_arbiter_;
  self_description master_;
  stage stage_{stage::granted};
  std::uint64_t replica_set_version_;
  instant last_received_;
  instant last_sent_;
  serial acknowledged_;             ///< the last change that the master has declared successful
  std::optional<append> deferred_;  ///< a message that arrived while the store was busy
  bool is_active_{false};
  bool has_new_report_{false};
  std::shared_ptr<snapshot_receiver> receiver_;
};

}  // namespace muster::grid::replication
