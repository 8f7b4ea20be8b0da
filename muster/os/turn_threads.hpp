#pragma once

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "muster/actor/blocking_pace.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/turn_watch.hpp"
#include "muster/base/instant.hpp"
#include "muster/os/socket_poller.hpp"
#include "muster/os/thread_group.hpp"
#include "muster/os/thread_parker.hpp"
#include "muster/os/turn_pace.hpp"
#include "muster/os/turn_schedule.hpp"

namespace muster::os {

/// The threads that actors share, and the lock that guards their `turn_schedule`. A *turn* is one call of
/// `runnable::run`, in which an actor handles some messages. Thread-safe.
///
/// A user turn needs one of a fixed number of *slots* to run (see `turn_schedule`). A long turn may *lend* its slot: a
/// waiting turn starts on another thread, while the long turn keeps running.
///
/// While turns are rapid (see `turn_pace`), one idle thread *naps*: it sleeps only for a moment, and then looks for
/// work by itself. Meanwhile no thread is woken for a single user turn, which a busy thread will most likely take
/// first. A thread also naps while a user turn streams messages to a system actor. That actor then finds more messages
/// in each of its turns, which matters most for the cluster's node: it writes them to a socket with one system call.
///
/// A thread that naps or is waking up is a *lookout*. While there is a lookout and the queue is empty, a running turn
/// may keep one turn that it schedules as its *follower*. The follower runs next in the same slot, without the lock.
/// If the first turn takes long, the lookout queues the follower, which thus waits no longer than a queued turn.
///
/// A separate thread, the *monitor* (`pool_monitor`), calls `check_threads`. That function starts more threads and
/// looks for turns that take too long, so `execute` never spends time on either.
class turn_threads {
 public:
  struct options {
    std::string name;
    std::size_t shared{1};    ///< the most turns of ordinary user actors that run at once
    std::size_t blocking{1};  ///< the most turns of the kind `turn_kind::blocking` that run at once
    duration spin{0};         ///< how long an idle thread busy-waits for work before it sleeps
    /// A thread that the pool no longer needs exits after being idle for this long.
    duration idle_timeout{std::chrono::seconds{5}};
    actor_kernel::turn_watch* watch{nullptr};  ///< logs slow turns; may be null; must outlive this object
  };
  /// `pool` only identifies the pool that these threads belong to (see turn_chain.hpp). `wake_monitor` must make the
  /// monitor call `check_threads`. `wake_monitor` runs under this object's lock, so it must not call this object.
  turn_threads(options settings, const void* pool, std::function<void()> wake_monitor);
  turn_threads(const turn_threads&) = delete;
  turn_threads& operator=(const turn_threads&) = delete;
  /// Before destruction, call `drain` and then stop the `pool_monitor` thread.
  ~turn_threads();

  enum class urgency : std::uint8_t {
    normal,
    may_gather,  ///< the turn may wait for the end of a nap, even if no thread is busy, so that a burst is batched
    streamed,    ///< the calling thread sends messages in rapid succession, and will probably send more
  };
  void execute(runnable& turn, urgency turn_urgency = urgency::normal);
  /// Waits until no turn runs or waits.
  void drain();
  /// Starts missing threads, and lets waiting turns start in place of turns that take too long. Returns the time at
  /// which the monitor thread must call this function again; `wake_monitor` may request an earlier call.
  [[nodiscard]] instant check_threads();
  /// Estimates the time until a new blocking turn would finish; see `actor_executor::blocking_delay`.
  [[nodiscard]] duration blocking_delay();
  /// The pool's metrics, except those that `turn_watch` collects.
  [[nodiscard]] actor_kernel::executor_figures figures();
  /// Returns the socket poller, which the first call creates. From then on, idle threads wait in the poller instead of
  /// on their `thread_parker`.
  [[nodiscard]] result<std::shared_ptr<socket_poller>> poller();

 private:
  /// The state of one thread. It lives on that thread's stack.
  struct worker {
    pid_t thread{0};
    turn_schedule::slot current_slot{turn_schedule::slot::none};
    std::uint64_t turn_count{0};
    std::uint64_t turns_at_last_check{0};
    // True if the current turn gave its slot to a waiting turn because it computed for a long time, not because it
    // blocked.
    bool lent_while_computing{false};
    // The pool for which this thread may keep a turn in `follower`, to run it next. Set only during a turn in a shared
    // slot.
    const turn_threads* keeps_followers_of{nullptr};
    std::atomic<runnable*> follower{nullptr};
    worker* next_idle{nullptr};
    thread_parker parker{};
  };
  /// When the monitor calls `check_threads` next, in order of urgency: never, at `next_check`, or as soon as it can.
  enum class monitor_state : std::uint8_t { idle, check_scheduled, wake_requested };
  /// The state that `check_threads` keeps between calls, to decide when a long turn must give its slot to a waiting
  /// turn.
  struct lending {
    instant next_check{};
    int quick_checks_left{0};  // how many more times `check_threads` uses `quick_check_interval`
    std::uint64_t shared_turns_at_last_check{0};
    std::size_t checks_without_new_turn{0};
    std::size_t computing_lenders{0};  // the number of workers with `lent_while_computing` set
  };
  /// A deferred call that wakes one idle thread, or does nothing if it is empty. It is safe to call after unlocking,
  /// even if the pool has been destroyed by then.
  struct wake_up {
    const thread_parker* parker{nullptr};
    std::shared_ptr<const socket_poller> poller{};
    void operator()() const noexcept;
  };

  /// The current thread's worker, or null if the thread does not belong to a pool.
  [[nodiscard]] static worker*& this_worker() noexcept;
  void work() noexcept;
  void enqueue(runnable& turn, urgency turn_urgency);
  /// Releases the lock, and runs `first` and the turns that it schedules to run next on this thread. Returns a turn
  /// that could not run here and that the caller must queue, or null.
  [[nodiscard]] runnable* run(worker& self, runnable& first, int& chain_length, std::unique_lock<std::mutex>& lock);
  void queue_follower(worker& keeper);
  void update_allows_followers();
  /// Sleeps until there is work. Returns false if the thread should exit.
  [[nodiscard]] bool sleep(worker& self, std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool should_nap();
  /// Adds this thread to `idle_workers_`, and sleeps until it is woken. Returns false if the timeout expires first.
  bool park(worker& self, std::unique_lock<std::mutex>& lock, std::optional<duration> timeout);
  /// Waits in the poller, and queues the turns of the sockets that have input. Returns false if nothing happened.
  bool poll(std::unique_lock<std::mutex>& lock, duration spin, std::optional<duration> timeout);
  /// Takes a thread from the stack of idle threads. The caller wakes that thread after unlocking.
  [[nodiscard]] const thread_parker* release_idle_thread();
  /// Call this after each change of the schedule. It wakes the monitor if needed, and returns a function that wakes an
  /// idle thread. The caller must invoke that function.
  [[nodiscard]] wake_up on_schedule_changed();
  void wake_monitor_if_needed();
  /// Starts one more pool thread. Returns false if the operating system refuses.
  [[nodiscard]] bool start_thread(std::unique_lock<std::mutex>& lock);
  /// Lets waiting turns start in place of turns that have run or blocked for too long. Returns true if it freed any
  /// slot.
  bool lend_slots(std::unique_lock<std::mutex>& lock);

  const void* const pool_;
  actor_kernel::turn_watch* const watch_;
  const duration spin_;
  const duration idle_timeout_;
  const std::function<void()> wake_monitor_;

  // True while a thread may keep a newly scheduled turn to run next, instead of queueing it. Written under the lock.
  std::atomic<bool> allows_followers_{false};

  std::mutex mutex_;
  // Guarded by `mutex_`.
  turn_schedule schedule_;
  std::vector<worker*> workers_;
  worker* idle_workers_{nullptr};  // a stack, to reuse the thread with the warmest caches and let spare ones sleep
  std::size_t waking_{0};          // threads that were woken and have not taken the lock yet
  std::shared_ptr<socket_poller> poller_;  // never changes once it is set
  std::size_t polling_{0};                 // threads in `poll`
  bool is_interrupting_{false};            // the poller was interrupted, and no thread has received that event yet
  turn_pace pace_;
  actor_kernel::blocking_pace blocking_pace_;
  bool is_napping_{false};  // a thread sleeps only briefly, and will then look for work without being woken
  bool has_stream_{false};  // a user turn has scheduled a `streamed` turn since a thread last went to sleep
  monitor_state monitor_state_{monitor_state::idle};
  lending lending_;
  bool is_stopping_{false};
  std::condition_variable became_idle_;

  thread_group threads_;
};

}  // namespace muster::os
