#pragma once

#include <algorithm>
#include <optional>

#include "muster/grid/replication/checks/failover_checks.hpp"
#include "muster/grid/replication/failover/partition_detector.hpp"
#include "muster/grid/replication/failover/record_watch.hpp"
#include "muster/grid/replication/slave/follower.hpp"

namespace muster::grid::replication {

/// A slave's claim to the master role that the arbiter has accepted.
struct won_claim {
  replication::claim claim;
  record_watch::call_number call{0};
  instant called_at{};
};

/// A slave's part in leader election (docs/internals/protocols/takeover.md). It reads the arbiter's record, and
/// challenges an idle record if it doubts the master. It claims the record if the master is gone or a promotion is
/// running. If the claim is not possible, the promotion fails.
class election {
 public:
  /// This slave starts no automatic failover before `backoff_end`, so that the other slaves can go first.
  election(shared_state& shared, record_watch& arbiter, follower& own_follower, instant backoff_end, instant now);

  /// Starts a promotion. The answer to an arbiter call that is already in flight may be stale, so only later calls
  /// can make the promotion fail.
  void begin_promotion();
  void advance(instant now);
  /// Handles the arbiter's answer. Returns this replica's claim to the master role if the arbiter has accepted it. The
  /// replica has then stopped following, and must begin the term named in the claim.
  [[nodiscard]] std::optional<won_claim> handle_answer(record_watch::answer_kind kind, instant now);

  [[nodiscard]] instant next_deadline() const { return std::min(arbiter_.call_due(), challenge_due()); }
  [[nodiscard]] bool is_claiming() const noexcept { return claim_.has_value(); }
  /// Whether the arbiter's record shows a live master that this slave cannot reach.
  [[nodiscard]] bool is_partitioned() const noexcept { return is_partitioned_; }

 private:
  [[nodiscard]] instant challenge_due() const;
  void detect_disk_rollback();
  void consider_claim(instant now);
  [[nodiscard]] bool has_stranded_quorum(instant now) const;
  /// Whether this replica is a last choice, and a better slave has not had time to take over yet.
  [[nodiscard]] bool yields_to_other_slave(instant now);
  void fail_promotion(error cause);

  shared_state& shared_;
  record_watch& arbiter_;
  follower& follower_;
  const instant backoff_end_;
  instant challenge_not_before_;
  const instant bootstrap_not_before_;
  record_watch::call_number own_call_{0};
  record_watch::call_number call_before_promotion_{0};
  record_watch::call_number challenge_call_{0};
  std::optional<claim> claim_;        ///< the claim that is being written to the arbiter
  std::optional<grid_record> probe_;  ///< the record last written to test whether the arbiter accepts writes
  partition_detector partition_{shared_.options};
  bool is_partitioned_{false};
  instant last_followed_at_{};
  std::optional<instant> could_claim_since_;

  // What this replica knew when it last began to read the arbiter's record. The record is checked against these values,
  // because the current ones may legitimately be newer than the arbiter's answer.
  std::optional<instant> search_end_before_call_;
  history furthest_before_call_;
  term term_before_call_;
};

}  // namespace muster::grid::replication
