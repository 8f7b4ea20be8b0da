#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "muster/actor/executor.hpp"
#include "muster/actor/executor_metrics.hpp"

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

/// Decides what each thread of a pool does next, and how many threads are needed. It has the *global queues*, for the
/// turns that are not in a worker's own queue. It has no threads itself; `turn_threads` calls it under a lock.
///
/// A *system turn* is one of the kind `turn_kind::system`, and runs on any thread. The number of other threads that run
/// user code is limited: by the number of workers, and by a separate limit for `turn_kind::blocking`. Also, a thread
/// starts on user code only if another thread stays free, so system turns never wait for it.
///
/// The schedule does not see the workers' queues. It is only asked to let a thread *search* them for turns to steal.
/// Such a request waits for a worker and a thread as a turn does, and one thread searches at a time.
class turn_schedule {
 public:
  /// What a thread does. A `detached` thread has lost its worker during a long turn, and is still running that turn.
  enum class role : std::uint8_t { none, system, worker, detached, blocking };
  enum class search_state : std::uint8_t { none, requested, running };
  /// The most threads that may be detached at the same time.
  static constexpr std::size_t detached_max = 256;

  struct assignment {
    role thread_role{role::none};
    runnable* turn{nullptr};  ///< null for the role `none`, and for a worker that must search
  };

  turn_schedule(std::size_t workers, std::size_t blocking_max) noexcept
      : shared_{.running_max = workers}, blocking_{.running_max = blocking_max} {}

  void push(runnable& turn) noexcept { queue_of(turn).push_back(turn); }
  /// Like `push`, but puts a turn that needs a worker at the front of its queue, if it can start now.
  void push_next(runnable& turn) noexcept;

  /// Returns what the calling thread does next. Unless that is `role::none`, call `finish` when it is done.
  [[nodiscard]] assignment start() noexcept;
  void finish(role thread_role) noexcept;
  /// Frees the worker of a thread whose turn is still running. That thread passes `role::detached` to `finish`.
  void detach() noexcept;
  /// Removes a turn for a thread that has a worker already, or returns null. System turns and others alternate.
  [[nodiscard]] runnable* take_for_worker() noexcept;

  [[nodiscard]] search_state search() const noexcept { return search_; }
  void set_search(search_state next) noexcept { search_ = next; }

  void add_thread() noexcept { ++threads_; }
  void remove_thread() noexcept { --threads_; }

  /// The number of assignments that the existing threads can start now.
  [[nodiscard]] std::size_t startable() const noexcept {
    const std::size_t free = free_threads();
    return system_.size() + std::min(waiting_for_thread(), free == 0 ? 0 : free - 1);
  }
  /// Counts neither the turns in the workers' queues, nor those that workers have started.
  [[nodiscard]] actor_kernel::executor_metrics metrics() const {
    return {.shared = shared_.metrics(), .blocking = blocking_.metrics(), .blocked_turns = detached_};
  }
  [[nodiscard]] std::size_t blocking_max() const noexcept { return blocking_.running_max; }
  /// The number of blocking turns that must wait because the limit of concurrent blocking turns is reached.
  [[nodiscard]] std::size_t blocking_backlog() const noexcept { return blocking_.waiting.size() - blocking_ready(); }
  [[nodiscard]] bool lacks_threads() const noexcept {
    return threads_ < threads_min() || (waiting_for_thread() != 0 && free_threads() < 2);
  }
  /// True if the pool has more threads than it needs, so that an idle one may exit.
  [[nodiscard]] bool has_spare_threads() const noexcept {
    return threads_ > threads_min() + detached_ + blocking_.running;
  }
  /// True if turns or a search wait because too few workers are idle.
  [[nodiscard]] bool lacks_workers() const noexcept { return waiting_for_worker() > shared_.room(); }
  [[nodiscard]] bool may_detach() const noexcept { return lacks_workers() && detached_ < detached_max; }
  /// True if a turn waits that a thread with a worker can run.
  [[nodiscard]] bool has_turns_for_workers() const noexcept { return !system_.empty() || !shared_.waiting.empty(); }
  [[nodiscard]] bool is_idle() const noexcept {
    return running_ == 0 && search_ == search_state::none && !has_turns_for_workers() && blocking_.waiting.empty();
  }

 private:
  /// The queue and the concurrency limit for one kind of user turn: shared or blocking.
  struct lane {
    std::size_t running_max;
    std::size_t running{0};
    std::uint64_t started{0};
    turn_queue waiting{};
    [[nodiscard]] actor_kernel::executor_metrics::lane metrics() const noexcept {
      return {running_max, running, waiting.size(), started};
    }
    [[nodiscard]] std::size_t room() const noexcept { return running_max - running; }
  };

  [[nodiscard]] turn_queue& queue_of(const runnable& turn) noexcept;
  [[nodiscard]] std::size_t waiting_for_worker() const noexcept {
    return shared_.waiting.size() + (search_ == search_state::requested ? 1 : 0);
  }
  [[nodiscard]] std::size_t blocking_ready() const noexcept {
    return std::min(blocking_.waiting.size(), blocking_.room());
  }
  /// The number of assignments with user code that need only a thread to start.
  [[nodiscard]] std::size_t waiting_for_thread() const noexcept {
    return std::min(waiting_for_worker(), shared_.room()) + blocking_ready();
  }
  [[nodiscard]] std::size_t threads_min() const noexcept { return shared_.running_max + 1; }
  /// The number of threads that are idle or run a system turn. System turns are short, so their threads count as free.
  [[nodiscard]] std::size_t free_threads() const noexcept {
    return threads_ - shared_.running - detached_ - blocking_.running;
  }

  turn_queue system_;
  lane shared_;
  lane blocking_;
  search_state search_{search_state::none};
  std::size_t threads_{0};
  std::size_t detached_{0};
  std::size_t running_{0};
  int system_in_a_row_{0};
  bool gave_worker_system_turn_{false};
};

}  // namespace muster::os
