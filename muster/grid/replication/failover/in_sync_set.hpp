#pragma once

#include <vector>
#include "muster/grid/replication/failover/grid_record.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// Decides which slaves a master lists in the arbiter's record, and maintains `shared_state::awaited_slaves`: every
/// slave that the record *may* list, whatever has become of unanswered writes. It lives for one term.
class in_sync_set {
 public:
  /// `claimed` is the record with which this replica has taken over, in a call that began at `claimed_at`.
  in_sync_set(shared_state& shared, const log_shipper& shipper, const grid_record& claimed,
              const listed_replica& former_holder, instant claimed_at);
  in_sync_set(const in_sync_set&) = delete;
  in_sync_set& operator=(const in_sync_set&) = delete;
  ~in_sync_set();

  /// The slaves that the record should list now.
  [[nodiscard]] std::vector<listed_replica> wanted(instant now) const;
  /// Wait, then list: call it before the write.
  void handle_writing(const std::vector<listed_replica>& slaves);
  /// Unlist, then stop waiting: call it when the arbiter has confirmed a write that began at `called_at`.
  void handle_written(const std::vector<listed_replica>& slaves, instant called_at);
  /// Sets or clears `shared_state::doubt`.
  void update_doubt(instant now);
  /// The first time after `now` at which `wanted` or the doubt changes by itself.
  [[nodiscard]] instant next_deadline(instant now) const noexcept;

 private:
  [[nodiscard]] instant doubt_due() const noexcept;

  shared_state& shared_;
  const log_shipper& shipper_;
  /// An earlier master may have acknowledged changes up to here without telling this one.
  const serial inherited_;
  /// The old master's slaves stay listed until `arrival_deadline_`, so that they have time to find the new one.
  std::vector<listed_replica> expected_;
  const instant arrival_deadline_;
};

}  // namespace muster::replication
