#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster {

namespace actor_kernel {
struct executor_metrics;
}

/// The kind of a turn, which is one call of `runnable::run`. The executor uses it to choose the thread and the
/// priority.
enum class turn_kind : std::uint8_t {
  system,      ///< short, never blocks and calls no user code; has priority over user turns
  brief,       ///< user code that promises to be short and not to block
  plain,       ///< ordinary user code
  blocking,    ///< user code that often blocks; runs on separate threads
  own_thread,  ///< user code with a dedicated thread: see `actor_executor::admit`
};

/// A unit of work for an `actor_executor`. One call of `run` is a turn.
class runnable {
 public:
  explicit runnable(turn_kind kind = turn_kind::plain) noexcept : kind_{kind} {}
  runnable(const runnable&) = delete;
  runnable& operator=(const runnable&) = delete;
  virtual ~runnable() = default;

  virtual void run() noexcept = 0;

  /// The kind of this runnable's turns.
  [[nodiscard]] turn_kind turns() const noexcept { return kind_; }
  /// True if this runnable's turns are short and never block. If a brief turn A schedules other turns, the executor may
  /// run the first of them on A's thread, right after A.
  [[nodiscard]] bool is_brief() const noexcept { return kind_ == turn_kind::system || kind_ == turn_kind::brief; }
  /// True if this runnable's turns may run on a sender's thread, inside `tell`: see `actor_executor::execute_here`.
  [[nodiscard]] bool can_run_inline() const noexcept { return kind_ == turn_kind::system; }
  /// Another name for `can_run_inline`.
  [[nodiscard]] bool suits_tellers() const noexcept { return can_run_inline(); }

  /// The next runnable in the executor's queue. The executor owns this field from `execute` until the turn begins.
  runnable* queued_next{nullptr};
  /// The executor owns this field too. `os::actor_pool` notes here how deep a new actor is in a growing tree.
  std::uint8_t spawn_depth{0};

 private:
  const turn_kind kind_;
};

/// Runs the turns of an actor system. An executor may use any number of threads, because the system never schedules two
/// turns of one actor at the same time. All functions are thread-safe, and all but `wait` may be called during a turn.
/// Only `execute_here` runs a turn before it returns.
class actor_executor {
 public:
  actor_executor() = default;
  actor_executor(const actor_executor&) = delete;
  actor_executor& operator=(const actor_executor&) = delete;
  virtual ~actor_executor() = default;

  /// Creates the thread for a runnable of kind `own_thread`, before its first turn. Fails with `limit_exceeded` if no
  /// more threads can be started.
  [[nodiscard]] virtual result<void> admit(runnable& work) {
    static_cast<void>(work);
    return {};
  }
  /// Ends the thread that `admit` created, once `work` needs no more turns. The last turn of `work` may call this.
  virtual void dismiss(runnable& work) { static_cast<void>(work); }

  /// Schedules one turn, in a fair order. The caller keeps `work` alive until it has run, and does not schedule it
  /// again before this turn begins.
  virtual void execute(runnable& work) = 0;
  /// Like `execute`, for the first turn of an actor. During a burst of spawns, the executor may delay these turns
  /// briefly to batch them.
  virtual void execute_first(runnable& work) { execute(work); }
  /// Like `execute`, but may run the turn inside this call, to avoid waking a thread. `work.can_run_inline()` must be
  /// true. The first runnable that `work` schedules may run inside this call too, if its `can_run_inline()` is true.
  /// A turn that runs here must handle only a few messages, call no user code, and schedule its remaining work with
  /// `execute`.
  virtual void execute_here(runnable& work) { execute(work); }
  /// True if the current turn runs inline: on the sender's thread, inside `execute_here`.
  [[nodiscard]] bool is_running_inline() const noexcept { return is_at_teller(); }
  /// Implements `is_running_inline`. Override it together with `execute_here`.
  [[nodiscard]] virtual bool is_at_teller() const noexcept { return false; }
  /// Suppose a brief turn A has scheduled a turn B, and B waits to run next on A's thread (see `runnable::is_brief`).
  /// If A has more work to do, A calls this function, which moves B to another thread.
  virtual void hand_over() {}

  [[nodiscard]] virtual instant now() const = 0;
  /// Returns a clock for the metrics of messages. It may be faster and slightly less precise than `now`. If other
  /// threads can send messages while the executor is destroyed, the clock must not access the executor.
  [[nodiscard]] virtual std::function<instant()> clock_for_senders() const {
    return [this] { return now(); };
  }
  /// The metrics of the executor's threads. They are empty if it has no threads.
  [[nodiscard]] virtual actor_kernel::executor_metrics thread_metrics() const;
  /// Estimates the time until a blocking turn that is scheduled now would finish. Returns 0 if no blocking turn is
  /// waiting for a thread.
  [[nodiscard]] virtual duration blocking_delay() const { return duration{0}; }

  /// Runs `work` once, at `wake_time` or soon after. A later call for the same runnable replaces a pending one, and
  /// `instant_never` cancels it.
  virtual void wake_at(instant wake_time, std::shared_ptr<runnable> work) = 0;

  /// Blocks until `flag` is set or `deadline` passes, and returns true if the flag is set. The flag's writer must
  /// then call `notify`. Must not be called during a turn.
  [[nodiscard]] virtual bool wait(const std::atomic<bool>& flag, instant deadline) = 0;
  virtual void notify() = 0;
  /// True if the caller runs in a turn on one of this executor's threads, so that it would wait for itself.
  [[nodiscard]] virtual bool is_own_thread() const noexcept { return false; }
  /// The value of `actor_kernel::fork_count` when the executor started its threads. The default is for an executor
  /// without threads, which also works after a `fork`.
  [[nodiscard]] virtual std::uint32_t forks_at_start() const noexcept { return UINT32_MAX; }
};

}  // namespace muster
