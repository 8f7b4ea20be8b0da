#pragma once

#include <atomic>
#include <compare>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "muster/base/executor.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"
#include "muster/os/clock.hpp"

namespace muster::os {

/// One thread with a queue. Functions posted from any thread run on it one at a time, in the order in which they were
/// posted. So an object that only these functions use needs no lock.
///
/// The thread works in *turns*. A turn runs the due timers, then the functions that were queued when it began (at most
/// `turn_tasks_max`), then the `at_turn_end` hook. If the hook commits to a database, all changes that arrive during
/// one commit share the next one (group commit). A change that finds the strand idle is not delayed.
///
/// Functions must not throw (the process would abort). A function that blocks delays all others. For example, the
/// functions on the strand of a registry replica must wait for nothing but the database.
class strand final : public executor {
 public:
  struct options {
    /// The thread's name, of which Linux shows 15 characters.
    std::string name = "strand";
    /// `try_post` fails when this many functions are queued.
    std::size_t queue_max = 65536;
    std::size_t turn_tasks_max = 4096;
  };

  /// Identifies a timer for `cancel`. The default value matches no timer.
  struct timer {
    instant deadline = instant_never;
    std::uint64_t number = 0;
    friend auto operator<=>(const timer&, const timer&) = default;
  };

  struct usage {
    std::size_t depth = 0;       ///< the number of queued functions
    std::size_t peak_depth = 0;  ///< the highest `depth` so far
    std::size_t queue_max = 0;
    std::size_t timers = 0;
    std::uint64_t turns = 0;
    std::uint64_t tasks = 0;    ///< posted functions and timers that have run or are about to run
    std::uint64_t refused = 0;  ///< calls of `try_post` that found the queue full
    duration longest_turn{};
  };

  /// Starts the strand's thread, with signals blocked in it (see `scoped_signal_block`).
  explicit strand(options settings);
  /// Runs the queued functions and joins the thread, by calling `stop`.
  ~strand() override;

  /// Posts new work, such as a request. Fails with `limit_exceeded` if the queue is full, or `unavailable` after
  /// `stop`; the function is then destroyed. Thread-safe.
  [[nodiscard]] result<void> try_post(task function) override;

  /// Like `try_post`, but ignores `queue_max`. Use it to continue a request that was already accepted, for example when
  /// a peer answers. After `stop` it returns false and destroys the function. Thread-safe.
  bool post(task function) override;

  /// Runs the function in the first turn at or after `deadline`. The timers of one turn run in the order of their
  /// deadlines. Timers that are still pending when the strand stops never run. Thread-safe.
  timer at(instant deadline, task function);

  /// Cancels a timer, and returns true if it was still pending. For a caller that is not on the strand, false can also
  /// mean that the timer is running right now.
  bool cancel(const timer& id);

  /// Replaces the hook that runs at the end of each turn. Call it on the strand or before the first `post`.
  void at_turn_end(task hook) override;

  /// Schedules a turn no later than `deadline`. It replaces the previous `wake_at` deadline. Call it on the strand.
  void wake_at(instant deadline) override;

  /// Refuses new functions, runs the queued ones and the `at_turn_end` hook, drops the timers and joins the thread. It
  /// may be called repeatedly, but not on the strand.
  void stop();

  [[nodiscard]] bool is_current_thread() const noexcept { return std::this_thread::get_id() == thread_id_.load(); }
  [[nodiscard]] instant now() const noexcept override { return os::now(); }
  /// Returns the statistics of the queue, the timers and the turns. Thread-safe.
  [[nodiscard]] usage current_usage() const;

 private:
  void run() noexcept;
  void run_due_timers(instant cutoff);
  /// Queues `function`. Returns false if the strand is stopping, or if `is_bounded` is true and the queue is full. In
  /// the second case it also sets `is_full`.
  bool push(task& function, bool is_bounded, bool& is_full);

  const options options_;

  mutable checked_mutex mutex_;
  std::condition_variable wake_;
  std::vector<task> queue_ MUSTER_GUARDED_BY(mutex_);
  std::map<timer, task> timers_ MUSTER_GUARDED_BY(mutex_);
  std::uint64_t last_timer_number_ MUSTER_GUARDED_BY(mutex_) = 0;
  usage counters_ MUSTER_GUARDED_BY(mutex_);
  bool is_sleeping_ MUSTER_GUARDED_BY(mutex_) = false;
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_) = false;
  instant wake_at_ MUSTER_GUARDED_BY(mutex_) = instant_never;

  // Used only by the strand's thread.
  std::vector<task> batch_;  // the functions that the current turn took from `queue_`
  task turn_end_hook_;

  checked_mutex stop_mutex_;
  std::atomic<std::thread::id> thread_id_;
  std::thread thread_ MUSTER_GUARDED_BY(stop_mutex_);
};

}  // namespace muster::os
