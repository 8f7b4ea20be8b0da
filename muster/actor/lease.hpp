#pragma once

#include <atomic>

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// The right of some actors to run until a certain time. An actor checks it before handling each message, timer and
/// answer to an `ask`, so a process that was paused cannot continue under an expired lease. If the lease has expired,
/// the actor and its children stop without `on_stop`. One thread sets the expiry; any thread may read it.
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
