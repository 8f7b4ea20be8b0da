#pragma once

// tidy: allow, because the threads that run actors share the kernel's tables. Every kernel lock is a `guarded`.
#include <mutex>
#include <utility>

namespace muster::actor_kernel {

/// A value with its mutex. Code under the lock must be short, must not call user code, and must not take another of the
/// kernel's locks. Destroy elements that were removed from the value only after the lock is released.
///
/// The kernel has these exceptions to the rule against a second lock. The inner calls never take the outer lock, so
/// they cannot deadlock. Code outside the kernel may hold a lock of its own while it calls the kernel.
/// - Under the lock of a shard, `ask_table` calls `timer_queue`, or locks the shards after it.
/// - Under its lock, `wait_table` calls `timer_queue`.
/// - Under its lock, `timer_queue` calls `actor_executor::wake_at`.
/// - Under its lock, `dead_letters::publish` calls `kernel_state::node` and `log_relay::write`, which calls
///   `actor_executor::execute`.
/// - Under the lock of the shutdown's progress, `kernel_state` calls its `actor_table`.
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
  mutable std::mutex mutex_;  // tidy: allow, because only `with` can reach the value
  T value_{};
};

}  // namespace muster::actor_kernel
