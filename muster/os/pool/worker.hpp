#pragma once

#include <sched.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "muster/actor/kernel/thread_counters.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/os/pool/run_queue.hpp"

namespace muster::os {

/// A run queue, and the right to run user actors on one CPU. A pool has a fixed number of workers, and at most one
/// thread *owns* a worker at a time. Only the owner runs its turns, but other threads may take turns away or add some.
/// The arguments `thread` only identify the caller.
///
/// The queue has a lock of its own. Other threads seldom take it, so it stays in the cache of the owner's core. The
/// class is aligned to two cache lines, because processors fetch lines in pairs.
class alignas(2 * actor_kernel::cache_line_bytes) worker {
 public:
  /// Adds a turn. Returns false if `thread` has lost this worker.
  [[nodiscard]] bool try_push(const void* thread, runnable& turn) noexcept {
    const mutex_guard lock{lock_};
    if (!is_owned_by(thread)) return false;
    queue_.push(turn);
    size_.store(queue_.size(), std::memory_order_relaxed);
    return true;
  }
  /// Removes the next turn. Returns null if the queue is empty, or if `thread` has lost this worker.
  [[nodiscard]] runnable* pop(const void* thread) noexcept {
    const mutex_guard lock{lock_};
    if (!is_owned_by(thread) || queue_.size() == 0) return nullptr;
    size_.store(queue_.size() - 1, std::memory_order_relaxed);
    return &queue_.pop();
  }
  void count_turn() noexcept { turn_count_.store(turn_count() + 1, std::memory_order_relaxed); }

  /// Gives the worker to `thread`. Null makes it idle. A thread that loses the worker adds no more turns.
  void set_owner(const void* thread) noexcept;
  enum class portion : std::uint8_t { half, all };
  /// Removes turns, oldest first.
  [[nodiscard]] std::vector<runnable*> take(portion wanted);
  /// Adds turns of another worker. Returns false if this one has no owner.
  [[nodiscard]] bool try_give(const std::vector<runnable*>& turns) noexcept;
  /// Takes the lock, so that this call is ordered with each `try_push`.
  [[nodiscard]] bool has_turns() noexcept;

  // The results of the following functions may be out of date.
  [[nodiscard]] bool is_owned_by(const void* thread) const noexcept {
    return owner_.load(std::memory_order_relaxed) == thread;
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t turn_count() const noexcept { return turn_count_.load(std::memory_order_relaxed); }
  /// The turns and messages that this worker has started.
  [[nodiscard]] std::uint64_t step_count() const noexcept {
    return turn_count() + message_count.load(std::memory_order_relaxed);
  }

  /// The owner's `turn_watch::watched_thread` counts its messages here.
  std::atomic<std::uint64_t> message_count{0};

 private:
  /// The owner takes the lock twice for each turn, and a mutex would double that cost.
  class spin_lock {
   public:
    void lock() noexcept {
      while (is_taken_.exchange(true, std::memory_order_acquire)) sched_yield();
    }
    void unlock() noexcept { is_taken_.store(false, std::memory_order_release); }

   private:
    std::atomic<bool> is_taken_{false};
  };

  // The atomic members are written under the lock, except that the owner counts its turns without it.
  std::atomic<const void*> owner_{nullptr};
  std::atomic<std::size_t> size_{0};
  std::atomic<std::uint64_t> turn_count_{0};
  basic_checked_mutex<spin_lock> lock_;
  run_queue queue_ MUSTER_GUARDED_BY(lock_);
};

struct steal_result {
  std::vector<runnable*> turns{};
  bool saw_progress{false};  ///< another worker has started a turn or a message meanwhile
};

/// Watches the other workers for a few microseconds, and takes half of the queue of one of them.
///
/// An actor that moves to another core misses the cache several times, which costs more than a short handler. So a
/// worker that makes progress keeps its only waiting turn, and until `consolidates_until` it keeps them all (see
/// `consolidation`). A worker that is stuck in one message may lose any turn.
[[nodiscard]] steal_result steal(std::span<worker> workers, const worker& thief, instant consolidates_until);

}  // namespace muster::os
