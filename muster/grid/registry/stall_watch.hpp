#pragma once

#include <atomic>
#include <memory>

#include "muster/base/arbiter.hpp"
#include "muster/grid/registry/service.hpp"

namespace muster::registry {

/// A replica whose strand hangs in a commit can neither report that, nor learn that it is replaced. So another thread
/// judges it from outside, and asks the arbiter for it.
class stall_watch {
 public:
  /// `arbiter` may be null. `replica` must outlive it.
  stall_watch(service& replica, arbiter::port* arbiter) : replica_{replica}, arbiter_{arbiter} {}

  /// Call it about once a second.
  void look(instant now);

 private:
  service& replica_;
  arbiter::port* arbiter_;
  const std::shared_ptr<std::atomic<bool>> is_ping_pending_{std::make_shared<std::atomic<bool>>()};
  instant pinged_at_{};
};

}  // namespace muster::registry
