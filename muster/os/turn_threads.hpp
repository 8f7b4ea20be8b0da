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
    duration spin{0};         ///< see `actor_pool::options::spin`
    /// A spare thread (see `turn_schedule::has_spare_threads`) exits after being idle for this long.
    duration idle_timeout{std::chrono::seconds{5}};
    actor_kernel::turn_watch* watch{nullptr};  ///< may be null; must outlive this object
  };
  /// `pool` only identifies the pool that these threads belong to (see turn_chain.hpp). `wake_monitor` must make the
  /// monitor call `check_threads`. `wake_monitor` runs under this object's lock, so it must not call this object.
  turn_threads(options settings, const void* pool, std::function<void()> wake_monitor);
  turn_threads(const turn_threads&) = delete;
  turn_threads& operator=(const turn_threads&) = delete;
  /// Before destruction, call `drain` and then stop the monitor.
  ~turn_threads();

  enum class urgency : std::uint8_t {
    normal,
    may_gather,  ///< the turn may wait briefly for a napping thread, so that a burst of turns is handled together
    streamed,    ///< the calling thread sends messages in rapid succession, and will probably send more
  };
  void execute(runnable& turn, urgency turn_urgency = urgency::normal);
  /// Waits until no turn runs or waits.
  void drain();
  /// Starts missing threads, and lends the slots of long turns. Returns when the monitor must call this function again;
  /// `wake_monitor` may request an earlier call.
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
    bool lent_while_computing{false};  // the current turn lent its slot although this thread was not blocked
    // The owner of this worker while it runs a turn in a shared slot; otherwise null.
    const turn_threads* keeps_followers_of{nullptr};
    std::atomic<runnable*> follower{nullptr};
    worker* next_idle{nullptr};
    thread_parker parker{};
  };
  /// When the monitor calls `check_threads` next, in order of urgency: never, at `next_check`, or as soon as it can.
  enum class monitor_state : std::uint8_t { idle, check_scheduled, wake_requested };
  /// The state that `check_threads` keeps between calls, to decide when to lend slots.
  struct lending {
    instant next_check{};
    int quick_checks_left{0};  // after a slot was lent, `check_threads` uses a shorter interval for a number of checks
    std::uint64_t shared_turns_at_last_check{0};
    std::size_t checks_without_new_turn{0};
    std::size_t computing_lenders{0};  // the number of workers with `lent_while_computing` set
  };
  /// Wakes an idle thread, if any was chosen. It may be called after unlocking, even if the pool is gone by then.
  struct wake_up {
    const thread_parker* parker{nullptr};
    std::shared_ptr<const socket_poller> poller{};
    void operator()() const noexcept;
  };

  /// The current thread's worker, or null if the thread does not belong to a pool.
  [[nodiscard]] static worker*& this_worker() noexcept;
  void work() noexcept;
  void enqueue(runnable& turn, urgency turn_urgency);
  /// Runs the turn and its followers without the lock. Returns the result of the last `turn_chain::run`.
  [[nodiscard]] runnable* run(worker& self, runnable& first, int& chain_length, std::unique_lock<std::mutex>& lock);
  void queue_follower(worker& keeper);
  void update_allows_followers();
  /// Sleeps until there is work. Returns false if the thread should exit.
  [[nodiscard]] bool sleep(worker& self, std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool should_nap();
  /// Sleeps on the stack of idle threads. Returns false if the timeout has ended the sleep.
  bool park(worker& self, std::unique_lock<std::mutex>& lock, std::optional<duration> timeout);
  /// Waits in the poller, and queues the turns of the sockets that have input. Returns false if nothing happened.
  bool poll(std::unique_lock<std::mutex>& lock, duration spin, std::optional<duration> timeout);
  /// Takes a thread from the stack of idle threads. The caller wakes that thread after unlocking.
  [[nodiscard]] const thread_parker* release_idle_thread();
  /// Call this after each change of the schedule. It wakes the monitor if needed, and returns a function that wakes an
  /// idle thread. The caller must invoke that function.
  [[nodiscard]] wake_up on_schedule_changed();
  void wake_monitor_if_needed();
  /// Returns false if the operating system refuses another thread.
  [[nodiscard]] bool start_thread(std::unique_lock<std::mutex>& lock);
  /// Lends the slots of long turns to waiting turns. Returns whether it lent any.
  bool lend_slots(std::unique_lock<std::mutex>& lock);

  const void* const pool_;
  actor_kernel::turn_watch* const watch_;
  const duration spin_;
  const duration idle_timeout_;
  const std::function<void()> wake_monitor_;

  std::atomic<bool> allows_followers_{false};  // written under the lock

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
  bool is_napping_{false};  // a thread will look at the schedule soon, even if it is not woken
  bool has_stream_{false};  // a user turn has scheduled a `streamed` turn since a thread last went to sleep
  monitor_state monitor_state_{monitor_state::idle};
  lending lending_;
  bool is_stopping_{false};
  std::condition_variable became_idle_;

  thread_group threads_;
};

}  // namespace muster::os
