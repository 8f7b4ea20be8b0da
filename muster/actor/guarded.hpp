#pragma once

// tidy: allow, because all threads that run turns share the kernel's tables. This is the kernel's only mutex.
#include <mutex>
#include <utility>

namespace muster::actor_kernel {

/// A value with its mutex. Code under the lock must be short and must not call user code. That code must not take
/// another kernel lock, except to set a timer's alarm. Destroy removed elements after the lock is released.
template <typename T>
class guarded {
 public:
  template <typename Function>
  decltype(auto) with(Function&& function) {
    const std::lock_guard lock{mutex_};
    return std::forward<Function>(function)(value_);
  }
  template <typename Function>
  decltype(auto) with(Function&& function) const {
    const std::lock_guard lock{mutex_};
    return std::forward<Function>(function)(value_);
  }

 private:
  mutable std::mutex mutex_;
  T value_{};
};

}  // namespace muster::actor_kernel
