#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// Proves that no slave had replaced this master at some moment. A change gets that proof from the slaves'
/// acknowledgements. An answer that writes nothing needs a *roll call* that begins after it: each active and each
/// awaited slave answers a heartbeat, or the arbiter confirms a renewal. One roll call runs at a time.
class roll_call {
 public:
  using number = std::uint64_t;

  roll_call(shared_state& shared, log_shipper& slaves) noexcept : shared_{shared}, slaves_{slaves} {}

  /// Returns the number of a roll call that has not begun yet.
  [[nodiscard]] number request() noexcept { return wanted_ = begun_ + 1; }
  /// Call it after `request`, and after each input.
  void proceed(instant now);
  /// All roll calls up to this one are answered.
  [[nodiscard]] number answered() const noexcept { return answered_; }

 private:
  shared_state& shared_;
  log_shipper& slaves_;
  number wanted_{0};
  number begun_{0};
  number answered_{0};
  instant begun_at_{};
  std::uint64_t mark_{0};  ///< see `log_shipper::await_echo`
};

}  // namespace muster::replication
