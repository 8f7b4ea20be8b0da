#pragma once

#include <atomic>

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Allows actors, such as a singleton, to run until an expiry time. An actor checks its lease before each message,
/// timer and answer to an `ask`, so it notices the expiry even if its process was paused. After the expiry, the actor
/// and its children stop, and their `on_stop` is not called. One thread sets the expiry; any thread may read it.
class lease {
 public:
  void set_expiry(instant expiry) noexcept { expiry_.store(expiry, std::memory_order_release); }

  [[nodiscard]] bool has_expired(const actor_executor& clock) const {
    const instant expiry = expiry_.load(std::memory_order_acquire);
    return expiry != instant_never && expiry <= clock.now();
  }

 private:
  std::atomic<instant> expiry_{instant::min()};
};

}  // namespace muster::actor_kernel
