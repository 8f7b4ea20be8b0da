#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "muster/actor/executor.hpp"
#include "muster/actor/executor_figures.hpp"

namespace muster::os {

/// A FIFO queue of turns. A turn is one call of `runnable::run`. The queue is intrusive, so scheduling allocates
/// nothing and cannot fail.
class turn_queue {
 public:
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  void push_back(runnable& turn) noexcept {
    turn.queued_next = nullptr;
    (empty() ? first_ : last_->queued_next) = &turn;
    last_ = &turn;
    ++size_;
  }
  void push_front(runnable& turn) noexcept {
    turn.queued_next = first_;
    if (empty()) last_ = &turn;
    first_ = &turn;
    ++size_;
  }
  /// Removes and returns the first turn. The queue must not be empty.
  [[nodiscard]] runnable& pop() noexcept {
    --size_;
    return *std::exchange(first_, first_->queued_next);
  }

 private:
  runnable* first_{nullptr};  // both pointers are valid only while the queue is not empty
  runnable* last_{nullptr};
  std::size_t size_{0};
};

/// Decides which turn runs next in a pool, and how many threads are needed. It has no threads itself; `turn_threads`
/// calls it under a lock.
///
/// A *system turn* is one of the kind `turn_kind::system`. All others are *user turns*, and each needs a *slot* to run.
/// There is a fixed number of slots for `turn_kind::blocking`, and a fixed number of *shared* slots for the other user
/// turns. Also, a user turn starts only if another thread stays free, so system turns never wait for user code. If a
/// turn holds a shared slot for too long, `turn_threads` can *lend* the slot to a waiting turn; the long turn continues
/// on its thread.
class turn_schedule {
 public:
  /// The kind of slot (permission to run) that a thread holds during a turn. A `system` turn needs none. `lent` means
  /// that a long turn has given its shared slot to a waiting turn, but is still running.
  enum class slot : std::uint8_t { none, system, shared, lent, blocking };
  /// The most long-running turns that may have lent their slots to other turns at the same time. Each costs one extra
  /// thread.
  static constexpr std::size_t lent_max = 256;

  turn_schedule(std::size_t shared_slots, std::size_t blocking_slots) noexcept
      : shared_{.slots = shared_slots}, blocking_{.slots = blocking_slots} {}

  void push(runnable& turn) noexcept { queue_of(turn).push_back(turn); }
  /// Puts the turn at the front of its queue. A turn that needs a shared slot and cannot start now goes to the back
  /// instead.
  void push_next(runnable& turn) noexcept;

  /// Returns the next turn for the calling thread and sets `turn_slot` to its slot. Returns null if no turn can start.
  [[nodiscard]] runnable* start_turn(slot& turn_slot) noexcept;
  /// Adds the turns that have run as *followers* (see `turn_threads`) to the count of started turns. They bypass the
  /// queue, so `start_turn` has not counted them.
  void count_followers(std::uint64_t count) noexcept { shared_.started += count; }
  void finish_turn(slot turn_slot) noexcept;
  /// Frees the shared slot of a long turn that is still running, so that a waiting turn can start. When the long turn
  /// ends, pass `slot::lent` to `finish_turn`.
  void lend() noexcept;

  void add_thread() noexcept { ++threads_; }
  void remove_thread() noexcept { --threads_; }

  /// The number of turns that the existing threads can start now.
  [[nodiscard]] std::size_t startable() const noexcept {
    const std::size_t free = free_threads();
    return system_.size() + std::min(waiting_with_slot(), free == 0 ? 0 : free - 1);
  }
  [[nodiscard]] std::size_t running_shared() const noexcept { return shared_.running; }
  [[nodiscard]] std::uint64_t started_shared() const noexcept { return shared_.started; }
  [[nodiscard]] actor_kernel::executor_figures figures() const {
    return {.shared = shared_.figures(), .blocking = blocking_.figures(), .blocked_turns = lent_slots_};
  }
  [[nodiscard]] std::size_t blocking_slots() const noexcept { return blocking_.slots; }
  /// The number of blocking turns that must wait because the limit of concurrent blocking turns is reached.
  [[nodiscard]] std::size_t blocking_backlog() const noexcept {
    return blocking_.waiting.size() - blocking_.waiting_with_slot();
  }
  /// True if only one turn waits, and the thread of a running turn could take it next.
  [[nodiscard]] bool has_only_a_follower() const noexcept {
    return shared_.waiting.size() == 1 && shared_.running != 0 && system_.empty() && blocking_.waiting.empty();
  }
  [[nodiscard]] bool lacks_threads() const noexcept {
    return threads_ < threads_min() || (waiting_with_slot() != 0 && free_threads() < 2);
  }
  /// True if the pool has more threads than it needs, so that an idle one may exit. It needs `threads_min()`, plus one
  /// for each running turn whose slot is `lent` or `blocking`.
  [[nodiscard]] bool has_spare_threads() const noexcept {
    return threads_ > threads_min() + lent_slots_ + blocking_.running;
  }
  /// True if turns are waiting because there are too few free shared slots, and `lend` could still free one.
  [[nodiscard]] bool lacks_slots() const noexcept {
    return shared_.waiting.size() > shared_.waiting_with_slot() && lent_slots_ < lent_max;
  }
  [[nodiscard]] bool is_idle() const noexcept { return !has_waiting_turns() && running_ == 0; }
  [[nodiscard]] bool has_waiting_turns() const noexcept {
    return !system_.empty() || !shared_.waiting.empty() || !blocking_.waiting.empty();
  }

 private:
  /// The queue and the concurrency limit (`slots`) for one kind of user turn: shared or blocking.
  struct lane {
    std::size_t slots;
    std::size_t running{0};
    std::uint64_t started{0};
    turn_queue waiting{};
    [[nodiscard]] actor_kernel::executor_figures::lane figures() const noexcept {
      return {slots, running, waiting.size(), started};
    }
    /// The number of queued turns that could start without exceeding the concurrency limit.
    [[nodiscard]] std::size_t waiting_with_slot() const noexcept { return std::min(waiting.size(), slots - running); }
  };

  [[nodiscard]] turn_queue& queue_of(const runnable& turn) noexcept;
  [[nodiscard]] std::size_t waiting_with_slot() const noexcept {
    return shared_.waiting_with_slot() + blocking_.waiting_with_slot();
  }
  [[nodiscard]] std::size_t threads_min() const noexcept { return shared_.slots + 1; }
  /// The number of threads that are idle or run a system turn. System turns are short, so their threads count as free.
  [[nodiscard]] std::size_t free_threads() const noexcept {
    return threads_ - shared_.running - lent_slots_ - blocking_.running;
  }

  turn_queue system_;
  lane shared_;
  lane blocking_;
  std::size_t threads_{0};
  std::size_t lent_slots_{0};
  std::size_t running_{0};
  int system_in_a_row_{0};
};

}  // namespace muster::os
