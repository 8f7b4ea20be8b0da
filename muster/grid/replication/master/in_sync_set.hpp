#pragma once

#include <vector>
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"

namespace muster::grid::replication {

/// Decides which slaves a master lists in the arbiter's record. Like Kafka, it keeps the *maximal* in-sync set: every
/// slave that the record may list, whether or not unconfirmed writes were applied. The master acknowledges nothing
/// while a slave in this set is not active. The object lives for one term.
class in_sync_set {
 public:
  /// Creates the set for a master without an arbiter. It stays empty.
  in_sync_set(shared_state& shared, const log_shipper& shipper) noexcept : shared_{shared}, shipper_{shipper} {}
  /// Creates the set for a master that has claimed the arbiter's record. `claimed_at` is when its call to the arbiter
  /// began.
  in_sync_set(shared_state& shared, const log_shipper& shipper, const claim& won, instant claimed_at);

  /// The slaves that the arbiter's record should now list as in sync.
  [[nodiscard]] std::vector<listed_replica> wanted(instant now) const;
  /// Adds `slaves` to the set. Call it before they are written to the arbiter's record (rule 2 in takeover.md). If the
  /// set grew only afterwards, the write could time out and still be applied. The master would acknowledge a change
  /// without the new slave, and that listed slave could take over and lose it.
  void handle_writing(const std::vector<listed_replica>& slaves);
  /// Shrinks the set to `slaves`. Call it when the arbiter has confirmed a write that began at `called_at` (rule 1 in
  /// takeover.md). If the set shrank earlier, the write could fail, and a slave that is still listed would miss
  /// acknowledged changes.
  void handle_written(const std::vector<listed_replica>& slaves, instant called_at);
  /// Marks this master's leadership as unconfirmed if its renewal of the arbiter's record is overdue while an in-sync
  /// slave is not active. Otherwise clears that mark.
  void check_leadership(const std::optional<conditions::arbiter_fault>& arbiter, instant now);

  [[nodiscard]] const std::vector<listed_replica>& maximal() const noexcept { return maximal_; }
  [[nodiscard]] bool lacks_slave() const;
  /// When the last successful write of the record began.
  [[nodiscard]] instant renewed_at() const noexcept { return renewed_at_; }
  [[nodiscard]] const std::optional<conditions::leadership_unconfirmed>& unconfirmed() const noexcept {
    return unconfirmed_;
  }
  /// The next time after `now` at which a timeout may change the result of `wanted` or `unconfirmed`.
  [[nodiscard]] instant next_deadline(instant now) const noexcept;

 private:
  [[nodiscard]] instant renewal_overdue_at() const noexcept;

  shared_state& shared_;
  const log_shipper& shipper_;
  /// The last serial at the start of this term. An earlier master may have acknowledged any change up to it, without
  /// this master knowing.
  const serial inherited_{};
  /// The old master's slaves. They stay in the arbiter's record until `arrival_deadline_`, so that they have time to
  /// find the new master.
  std::vector<listed_replica> expected_;
  const instant arrival_deadline_{};
  std::vector<listed_replica> maximal_;
  instant renewed_at_{instant::min()};
  std::optional<conditions::leadership_unconfirmed> unconfirmed_;
};

}  // namespace muster::grid::replication
