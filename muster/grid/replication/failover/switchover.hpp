#pragma once

#include <optional>
#include <string>

#include "muster/grid/replication/failover/record_renewal.hpp"

namespace muster::grid::replication {

/// Runs the master's steps of an `operations::switchover` (docs/internals/protocols/replication.md). It also begins a
/// switchover if the master's disk is full, but only with an arbiter.
///
///     requested -> [confirming] -> draining -> resigning -> awaiting_successor
class switchover_runner {
 public:
  /// `renewal` is null without an arbiter.
  switchover_runner(shared_state& shared, log_shipper& shipper, const record_watch& arbiter, leader& own_leader,
                    record_renewal* renewal) noexcept
      : shared_{shared}, shipper_{shipper}, arbiter_{arbiter}, leader_{own_leader}, renewal_{renewal} {}

  void advance(instant now);
  void handle_confirmation(const result<void>& outcome, instant now);
  /// Called when the commit of this master's resignation has finished. Returns true if the master has handed over its
  /// role, and must become a slave.
  [[nodiscard]] bool handle_resignation_stored(const result<void>& outcome, instant now);

  [[nodiscard]] bool is_resigning() const { return is_in(stage::resigning); }
  [[nodiscard]] std::optional<error> reason_to_refuse_changes() const;

 private:
  using stage = operations::switchover::stage;

  [[nodiscard]] operations::switchover* running() const { return shared_.operation.get<operations::switchover>(); }
  [[nodiscard]] bool is_in(stage wanted) const { return running() != nullptr && running()->reached == wanted; }
  void leave_full_disk(instant now);
  [[nodiscard]] std::optional<std::string> slave_with_room() const;
  void begin_draining(instant now);
  void resign_if_drained();
  [[nodiscard]] error successor_lags() const;

  shared_state& shared_;
  log_shipper& shipper_;
  const record_watch& arbiter_;
  leader& leader_;
  record_renewal* const renewal_;
};

}  // namespace muster::grid::replication
