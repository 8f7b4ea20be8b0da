#pragma once

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/blocking_estimate.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/os/pool/consolidation.hpp"
#include "muster/os/pool/thread_parker.hpp"
#include "muster/os/pool/turn_schedule.hpp"
#include "muster/os/pool/worker.hpp"
#include "muster/os/socket_poller.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::os {

/// The threads that actors share: a work-stealing scheduler (docs/internals/adr/0061). A *turn* is one call of
/// `runnable::run`, in which an actor handles some messages. Thread-safe.
///
/// A thread needs a `worker` to run user actors. The turns that it schedules meanwhile go to that worker's run queue,
/// without the pool's lock. All other turns go to the global queues of `turn_schedule`, which that lock guards. A
/// thread gives its worker back when it finds nothing to run or to steal, and then parks.
///
/// No wake-up is lost, because of this invariant: **while a worker's queue has a turn, a search is requested or
/// running.** The searching thread tries to steal. It tries again after a short pause as long as other workers are
/// making progress, so they need not wake a thread for each turn. model/pool.pml checks this protocol.
///
/// If no worker is idle for the search, the *monitor* (`pool_monitor`) steps in through `check_threads`. It moves the
/// turns that wait behind a long turn to the global queue, and *detaches* a blocked thread from its worker.
class turn_threads {
 public:
  struct options {
    std::string name;
    std::size_t workers{1};   ///< the most turns of ordinary user actors that run at once
    std::size_t blocking{1};  ///< the most turns of the kind `turn_kind::blocking` that run at once
    duration spin{0};         ///< how long an idle thread busy-waits for work before it sleeps
    /// A thread that the pool no longer needs exits after being idle for this long.
    duration idle_timeout{std::chrono::seconds{5}};
    actor_kernel::turn_watch* watch{nullptr};  ///< logs slow turns; may be null; must outlive this object
  };
  /// `pool` only identifies the pool that these threads belong to (see next_slot.hpp). `wake_monitor` must make the
  /// monitor call `check_threads`. `wake_monitor` runs under this object's lock, so it must not call this object.
  turn_threads(options settings, const void* pool, std::function<void()> wake_monitor);
  turn_threads(const turn_threads&) = delete;
  turn_threads& operator=(const turn_threads&) = delete;
  /// Before destruction, call `drain` and then stop the `pool_monitor` thread.
  ~turn_threads();

  /// Why a turn is scheduled.
  enum class cause : std::uint8_t {
    wake,
    spawn,   ///< it is an actor's first turn
    stream,  ///< it is a system turn, and the caller sends it messages in rapid succession
  };
  void execute(runnable& turn, cause turn_cause = cause::wake);
  /// Waits until no turn runs or waits.
  void drain();
  /// Starts missing threads, and keeps long turns from holding up others. Returns the time at which the monitor thread
  /// must call this function again; `wake_monitor` may request an earlier call.
  [[nodiscard]] instant check_threads();
  /// Estimates the time until a new blocking turn would finish; see `actor_executor::blocking_delay`.
  [[nodiscard]] duration blocking_delay();
  /// The pool's metrics, except those that `turn_watch` collects.
  [[nodiscard]] actor_kernel::executor_metrics metrics();
  /// Returns the socket poller, which the first call creates. From then on, idle threads wait in the poller instead of
  /// on their `thread_parker`.
  [[nodiscard]] result<std::shared_ptr<socket_poller>> poller();

 private:
  using role = turn_schedule::role;
  using search_state = turn_schedule::search_state;

  /// The state of one thread. It lives on that thread's stack.
  struct thread_state {
    const turn_threads* pool;
    pid_t id;
    // Only the thread itself uses these three members.
    std::optional<actor_kernel::turn_watch::watched_thread> watched{};
    std::uint8_t spawn_depth{0};  // that of the running turn; see `run_queue`
    instant next_sample{};        // for `consolidation`
    // Only the thread itself writes this member, under the pool's lock. It stays set while the thread is detached.
    worker* last_worker{nullptr};
    // The pool's lock guards the remaining members.
    role current_role{role::none};
    std::optional<std::uint64_t> turns_at_last_check{};
    bool was_detached_while_computing{false};
    thread_state* next_idle{nullptr};
    thread_parker parker{};
  };
  /// When the monitor calls `check_threads` next, in order of urgency: never, at `next_check`, or as soon as it can.
  enum class monitor_state : std::uint8_t { idle, check_scheduled, wake_requested };
  /// What `check_threads` remembers between calls, to decide when to detach a thread.
  struct check_history {
    instant next_check{};
    int quick_checks_left{0};  // how many more times `check_threads` uses `quick_check_interval`
    std::uint64_t turns_at_last_check{0};
    std::size_t checks_without_new_turn{0};
    std::size_t computing_detached{0};  // the number of threads with `was_detached_while_computing` set
  };
  /// A deferred call that wakes one idle thread, or does nothing if it is empty. It is safe to call after unlocking,
  /// even if the pool has been destroyed by then.
  struct wake_up {
    const thread_parker* parker{nullptr};
    std::shared_ptr<const socket_poller> poller{};
    void operator()() const noexcept;
  };

  // --- without the lock ---

  /// The current thread's state, or null if the thread does not belong to a pool.
  [[nodiscard]] static thread_state*& this_thread() noexcept;
  /// Spins briefly before it blocks. The lock is held for far less time than a thread needs to sleep and wake up.
  void lock_eagerly() MUSTER_ACQUIRES(mutex_);
  void work() noexcept;
  void push_local(thread_state& self, runnable& turn);
  /// Adds turns that were taken from a queue to the thread's worker.
  void adopt(thread_state& self, const std::vector<runnable*>& turns);
  /// Call this after adding a turn to a worker's queue.
  void ensure_search();
  void push_global(runnable& turn, bool is_stream);
  /// Runs `first` unless it is null, and then other turns until the worker finds no more or the thread is detached.
  void run_worker(thread_state& self, runnable* first);
  /// Removes a turn from the global queues for a worker to run now. Returns null if none waits.
  [[nodiscard]] runnable* take_global();
  /// If that is due, reports the worker's progress, and moves turns between this busy worker and others.
  void balance(thread_state& self);

  // --- with the lock; those that run turns, sleep, poll, or start or check threads release it meanwhile ---

  void run_without_worker(thread_state& self, runnable& turn) MUSTER_REQUIRES(mutex_);
  /// Takes an idle worker, and runs it, beginning with `first`. If that is null, begins with a search.
  void run_with_worker(thread_state& self, runnable* first) MUSTER_REQUIRES(mutex_);
  void finish(thread_state& self) MUSTER_REQUIRES(mutex_);
  /// Takes the worker from its thread. Its queue stays with it, for its next thread or for thieves.
  void make_idle(worker& released) MUSTER_REQUIRES(mutex_);
  /// Ends the search, and returns true, unless a worker has a turn in its queue.
  [[nodiscard]] bool try_end_search() MUSTER_REQUIRES(mutex_);
  /// Sleeps until there is work. Returns false if the thread should exit.
  [[nodiscard]] bool sleep(thread_state& self) MUSTER_REQUIRES(mutex_);
  /// Sleeps for a moment, unless there is work. The caller must look for work afterwards.
  void pause(thread_state& self) MUSTER_REQUIRES(mutex_);
  /// Adds this thread to `idle_threads_`, and sleeps until it is woken. Returns false if the timeout expires first.
  bool park(thread_state& self, std::optional<duration> timeout) MUSTER_REQUIRES(mutex_);
  /// Waits in the poller, and queues the turns of the sockets that have input. Returns false if nothing happened.
  bool poll(duration spin, std::optional<duration> timeout) MUSTER_REQUIRES(mutex_);
  /// Takes a thread from the stack of idle threads. The caller wakes that thread after unlocking.
  [[nodiscard]] const thread_parker* release_idle_thread() MUSTER_REQUIRES(mutex_);
  /// Call this after each change of the schedule. It calls `publish_schedule`, and returns a function that wakes an
  /// idle thread. The caller must invoke that function.
  [[nodiscard]] wake_up on_schedule_changed() MUSTER_REQUIRES(mutex_);
  void unlock_and_wake() MUSTER_RELEASES(mutex_);
  /// Tells the workers, and if necessary the monitor, about the state of the schedule.
  void publish_schedule() MUSTER_REQUIRES(mutex_);
  /// Starts one more pool thread. Returns false if the operating system refuses.
  [[nodiscard]] bool start_thread() MUSTER_REQUIRES(mutex_);
  /// Moves the turns that wait behind long turns to the global queue, and detaches the threads that have held their
  /// workers for too long. Returns true if it has detached any.
  bool check_long_turns() MUSTER_REQUIRES(mutex_);
  /// Moves the turns of a worker whose own turn is long to the global queue.
  void relieve(worker& stalled) MUSTER_REQUIRES(mutex_);
  [[nodiscard]] std::uint64_t started_turns() const;

  const void* const pool_;
  actor_kernel::turn_watch* const watch_;
  const duration spin_;
  const duration idle_timeout_;
  const std::function<void()> wake_monitor_;
  std::vector<worker> workers_;

  // Workers read these copies of the guarded state. They are written under the lock, when they change.
  std::atomic<bool> has_search_{false};
  std::atomic<bool> has_global_turns_{false};
  std::atomic<instant> consolidates_until_{instant::min()};

  alignas(2 * actor_kernel::cache_line_bytes) checked_mutex mutex_;
  turn_schedule schedule_ MUSTER_GUARDED_BY(mutex_);
  consolidation consolidation_ MUSTER_GUARDED_BY(mutex_);
  std::vector<worker*> idle_workers_ MUSTER_GUARDED_BY(mutex_);  // a queue may still have turns, which a search finds
  std::vector<thread_state*> all_threads_ MUSTER_GUARDED_BY(mutex_);
  // A stack, to reuse the thread with the warmest caches and let others sleep.
  thread_state* idle_threads_ MUSTER_GUARDED_BY(mutex_){nullptr};
  std::size_t waking_ MUSTER_GUARDED_BY(mutex_){0};   // threads that were woken and have not taken the lock yet
  std::size_t pausing_ MUSTER_GUARDED_BY(mutex_){0};  // threads in `pause`
  std::size_t polling_ MUSTER_GUARDED_BY(mutex_){0};  // threads in `poll`
  std::shared_ptr<socket_poller> poller_ MUSTER_GUARDED_BY(mutex_);  // never changes once it is set
  // The poller was interrupted, and no thread has received that event yet.
  bool is_interrupting_ MUSTER_GUARDED_BY(mutex_){false};
  bool has_stream_ MUSTER_GUARDED_BY(mutex_){false};  // a stream was queued since a thread last went to sleep
  actor_kernel::blocking_estimate blocking_estimate_ MUSTER_GUARDED_BY(mutex_);
  monitor_state monitor_state_ MUSTER_GUARDED_BY(mutex_){monitor_state::idle};
  check_history checks_ MUSTER_GUARDED_BY(mutex_);
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};
  std::condition_variable became_idle_;

  thread_group threads_;
};

}  // namespace muster::os
