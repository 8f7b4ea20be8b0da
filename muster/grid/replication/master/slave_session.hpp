#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/replication/master/snapshot_sender.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// The stages of a slave's session, in order. `copying` is skipped if the plan is `catch_up_plan::log`. In the last two
/// stages, callers wait for the slave: the master tells a caller that its change has succeeded only when the slave has
/// acknowledged that change.
enum class session_stage : std::uint8_t {
  waiting,  ///< opened; the master sends nothing before the slave's first acknowledgement
  copying,  ///< the slave receives a snapshot
  reading,  ///< the slave catches up from the log
  joining,  ///< the slave has been sent the whole log; callers wait for it, but only briefly
  active,   ///< the slave holds every change reported as successful; callers wait for it, up to a time limit
};

/// A master's view of one slave's session.
struct slave_session {
  session_id id;
  peer_id peer;
  std::uint8_t version{1};   ///< the negotiated protocol version
  std::uint64_t attempt{0};  ///< the number of the slave's attempt to open this session; a retry has a higher one
  open_purpose purpose{open_purpose::follow};
  catch_up_plan plan{catch_up_plan::log};
  replica_info info;
  uuid incarnation;  ///< the random id of the slave's process
  uuid disk;         ///< the id of the slave's disk; none if the slave has no arbiter

  session_stage stage{session_stage::waiting};
  serial matched;  ///< the last change that is durable on the slave; while `copying`, the snapshot's last change
  /// Set to a future time when the slave fails to keep up. Until that time the slave skips `joining`, and becomes
  /// active only if it has every change.
  instant join_not_before{};

  /// The last change in the message that is in flight; empty if there is none. At most one message with changes is in
  /// flight at a time.
  std::optional<serial> sent_through;
  /// When the slave was first sent the changes that it has not acknowledged yet.
  instant unacknowledged_since{};
  /// When the oldest unanswered heartbeat was sent.
  std::optional<instant> unanswered_heartbeat_at;
  instant last_sent{};
  std::size_t last_sent_bytes{0};  ///< the size of the changes in the last message
  instant active_since{};
  /// The latest version of the master's list of serving replicas (`replica_set`) that the slave has acknowledged.
  std::uint64_t known_replica_set_version{0};
  std::uint64_t sent_replica_set_version{0};
  std::unique_ptr<snapshot_sender> snapshot;

  /// Whether the master waits for this slave's acknowledgement before it reports a change as successful.
  [[nodiscard]] bool must_acknowledge() const noexcept {
    return stage == session_stage::joining || stage == session_stage::active;
  }
  [[nodiscard]] bool reads_log() const noexcept { return stage >= session_stage::reading; }

  /// The deadline for the slave's next answer.
  [[nodiscard]] instant overdue_at(const options& options) const noexcept {
    switch (stage) {
      case session_stage::waiting: return last_sent + options.catch_up_timeout;
      case session_stage::copying: return snapshot->last_progress() + options.catch_up_timeout;
      case session_stage::reading: return answer_deadline(options.catch_up_timeout);
      case session_stage::joining: return answer_deadline(options.join_timeout);
      case session_stage::active: return answer_deadline(options.acknowledge_timeout);
    }
    return instant_never;
  }

  /// When to send the next heartbeat, or to repeat an unanswered message.
  [[nodiscard]] instant next_send(const options& options) const noexcept {
    if (stage == session_stage::copying) return snapshot->resend_due();
    if (!reads_log()) return instant_never;
    return last_sent + (sent_through ? resend_delay(options, last_sent_bytes) : options.heartbeat_interval);
  }

 private:
  /// The send time of the oldest unanswered message plus `timeout`; `instant_never` if the slave has answered all.
  [[nodiscard]] instant answer_deadline(duration timeout) const noexcept {
    const instant since =
        std::min(sent_through ? unacknowledged_since : instant_never, unanswered_heartbeat_at.value_or(instant_never));
    return since == instant_never ? instant_never : since + timeout;
  }
};

}  // namespace muster::grid::replication
