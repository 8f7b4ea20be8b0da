#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/grid/replication/failover/election.hpp"
#include "muster/grid/replication/master/in_sync_set.hpp"
#include "muster/grid/replication/master/leader.hpp"

namespace muster::grid::replication {

/// A master's part in leader election (docs/internals/protocols/takeover.md). It renews the arbiter's record, and lists
/// the slaves that are in sync. If the record is idle and up to date, a renewal writes the same value, which adds no
/// revision to etcd. It still fails if the arbiter rejects writes, or if another replica has written the record.
class record_renewal {
 public:
  record_renewal(shared_state& shared, record_watch& arbiter, leader& own_leader, in_sync_set& in_sync,
                 const won_claim& won) noexcept
      : shared_{shared}, arbiter_{arbiter}, leader_{own_leader}, in_sync_{in_sync}, confirming_call_{won.call} {}

  /// Renews the arbiter's record now, to confirm for the running switchover or promotion that this replica is still the
  /// master. The operation fails if that takes longer than `handover_timeout`.
  void request_confirmation(instant now);
  void advance(instant now);
  /// Handles the arbiter's answer. Returns the renewal's outcome only if the renewal began after the last
  /// `request_confirmation`.
  [[nodiscard]] std::optional<result<void>> handle_answer(record_watch::answer_kind kind, instant now);

  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }
  /// The name of the replica that has replaced this master in the arbiter's record, if any.
  [[nodiscard]] std::optional<std::string> successor() const;

 private:
  void renew(std::vector<listed_replica> slaves, instant now);
  [[nodiscard]] result<void> check_renewal(instant now);
  [[nodiscard]] bool may_recreate_record(instant now);
  [[nodiscard]] grid_record own_record() const;

  shared_state& shared_;
  record_watch& arbiter_;
  leader& leader_;
  in_sync_set& in_sync_;
  record_watch::call_number own_call_{0};
  /// The last call to the arbiter that confirmed that this master holds the record. After any other call, the master
  /// must read the record before it writes.
  record_watch::call_number confirming_call_;
  record_watch::call_number call_before_request_{0};
  /// When this master began to ask the other replicas whether it was replaced. Set only while the arbiter's record is
  /// missing or stale.
  std::optional<instant> term_check_began_at_;
  instant deadline_{};
};

}  // namespace muster::grid::replication
