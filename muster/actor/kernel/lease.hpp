#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Allows actors, such as a singleton, to run until an expiry time. An actor checks its lease before each message,
/// timer and answer to an `ask`, so it notices the expiry even if its process was paused. After the expiry, the actor
/// and its children stop, and their `on_stop` is not called. One thread sets the expiry; any thread may read it.
class lease {
 public:
  /// A lease with a `parent` also expires when that lease does.
  explicit lease(std::shared_ptr<const lease> parent = nullptr) noexcept : parent_{std::move(parent)} {}

  void set_expiry(instant expiry) noexcept { expiry_.store(expiry, std::memory_order_release); }

  [[nodiscard]] bool has_expired(const actor_executor& clock) const {
    const instant end = expiry();
    return end != instant_never && end <= clock.now();
  }

 private:
  [[nodiscard]] instant expiry() const noexcept {
    return std::min(expiry_.load(std::memory_order_acquire), parent_ ? parent_->expiry() : instant_never);
  }

  const std::shared_ptr<const lease> parent_;
  std::atomic<instant> expiry_{instant::min()};
};

}  // namespace muster::actor_kernel
