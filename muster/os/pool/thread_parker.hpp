#pragma once

#include <linux/futex.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <optional>

#include "muster/base/instant.hpp"
#include "muster/os/clock.hpp"

namespace muster::os {

/// Lets a thread sleep on a futex(2) rather than a condition variable. `wake` uses only the parker's address, so it is
/// safe even if the sleeper has already exited and destroyed its parker. The waker can therefore unlock its mutex
/// before it calls `wake`, and the woken thread does not block on that mutex.
class thread_parker {
 public:
  /// The thread that wants to sleep calls `prepare` first, and the waker calls `release`. Both must hold the lock that
  /// guards the awaited condition.
  void prepare() noexcept { is_released_.store(0, std::memory_order_relaxed); }
  void release() noexcept { is_released_.store(1, std::memory_order_release); }
  [[nodiscard]] bool is_released() const noexcept { return is_released_.load(std::memory_order_acquire) != 0; }

  /// Wakes the sleeping thread. Call `release` first.
  static void wake(const thread_parker* sleeper) noexcept {
    syscall(SYS_futex, &sleeper->is_released_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
  }
  /// Waits for `release` without sleeping, for at most `timeout`. Call it without the lock.
  void spin(duration timeout) const noexcept {
    if (timeout == duration{0}) return;
    // Yield, because the thread that will call `release` may be waiting for this processor.
    for (const instant deadline = now() + timeout; !is_released() && now() < deadline;) sched_yield();
  }
  /// Sleeps until `release` or the timeout. Call it without the lock.
  void sleep(std::optional<duration> timeout) noexcept {
    const instant start = timeout ? now() : instant{};
    for (duration left = timeout.value_or(duration{0}); !is_released();) {
      const auto whole_seconds = std::chrono::duration_cast<std::chrono::seconds>(left);
      const timespec futex_timeout{.tv_sec = whole_seconds.count(), .tv_nsec = (left - whole_seconds).count()};
      const long status =
          syscall(SYS_futex, &is_released_, FUTEX_WAIT_PRIVATE, 0, timeout ? &futex_timeout : nullptr, nullptr, 0);
      if (status == 0 || !timeout) continue;
      if (errno == ETIMEDOUT) return;
      // After an interruption, such as a profiler's signal, sleep only for the remaining time.
      left = std::max(*timeout - (now() - start), duration{0});
    }
  }

 private:
  static_assert(sizeof(std::atomic<std::uint32_t>) == sizeof(std::uint32_t), "the kernel reads 32 bits");
  std::atomic<std::uint32_t> is_released_{1};
};

}  // namespace muster::os
