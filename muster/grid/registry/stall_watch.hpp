#pragma once

#include <atomic>
#include <memory>

#include "muster/base/arbiter.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::registry {

/// Detects that a replica's strand hangs, for example in a commit. Such a replica can neither report the problem nor
/// learn that it has been replaced. So this watch pings the strand from another thread, and reads the arbiter's record.
class stall_watch {
 public:
  /// `arbiter` may be null. `replica` must outlive the arbiter, whose callbacks use it.
  stall_watch(replica_runtime& replica, arbiter::port* arbiter) : replica_{replica}, arbiter_{arbiter} {}

  /// Checks whether the strand hangs. Call it about once a second.
  void look(instant now);

 private:
  replica_runtime& replica_;
  arbiter::port* arbiter_;
  const std::shared_ptr<std::atomic<bool>> is_ping_pending_{std::make_shared<std::atomic<bool>>()};
  instant pinged_at_{};
};

}  // namespace muster::grid::registry
