#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/master/in_sync_set.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"

namespace muster::grid::replication {

/// Proves that no slave had replaced this master at some moment. A change gets that proof from the slaves'
/// acknowledgements. A request that writes nothing must instead wait for a new *leadership check*. The check passes
/// when all active slaves and all slaves that the arbiter's record may list have answered a heartbeat, or when the
/// arbiter confirms a renewal. One check runs at a time. Raft calls this ReadIndex.
class leadership_check {
 public:
  using number = std::uint64_t;

  leadership_check(shared_state& shared, log_shipper& slaves, const in_sync_set& in_sync) noexcept
      : shared_{shared}, slaves_{slaves}, in_sync_{in_sync} {}

  /// Requests a leadership check that begins after this call, and returns its number.
  [[nodiscard]] number request() noexcept { return wanted_ = begun_ + 1; }
  /// Begins and completes the requested checks. Call it after `request`, and after each input.
  void advance(instant now);
  /// The number of the last leadership check that has passed. All earlier checks have passed too.
  [[nodiscard]] number answered() const noexcept { return answered_; }

 private:
  shared_state& shared_;
  log_shipper& slaves_;
  const in_sync_set& in_sync_;
  number wanted_{0};
  number begun_{0};
  number answered_{0};
  instant begun_at_{};
  std::uint64_t mark_{0};  ///< the version of the replica set that the slaves must echo for the running check to pass
};

}  // namespace muster::grid::replication
