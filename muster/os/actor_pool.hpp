#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>  // unused here, but existing programs rely on this include for std::jthread

#include "muster/actor/executor.hpp"
#include "muster/base/any_duration.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

class socket_poller;

/// The threads that run actor systems. A *turn* is one call of `runnable::run`, in which an actor handles queued
/// messages. *System actors* are those that `spawn_system` starts; all others are *user actors*.
///
/// User actors run on a fixed number of *workers*, which have a run queue each and steal from one another. A worker's
/// queue takes the actors that its turns wake or spawn. One *global queue* takes those that are woken by timers, by
/// other nodes or by other threads. A runnable actor waits for the turns ahead of it in its queue, and for these:
/// - Between two of those turns, the worker runs at most one turn from its other queue. For the global queue, there may
///   also be one turn of a system actor, and then a second one from the worker's own queue.
/// - After any turn of an actor with `spawn_options::is_brief`, up to seven actors that wake each other may skip the
///   queue.
/// - An actor that moves to another queue joins its end.
/// - In a tree of new actors, up to 1,024 newer ones may start before the oldest (run_queue.hpp).
///
/// While a turn blocks or computes, an idle worker begins to steal the actors behind it within about 0.1 ms, and one
/// that runs short turns within about 0.5 ms. If all workers are busy, those actors move to the global queue within
/// 20 ms. Unless the turn blocks, the new actors of a tree follow only one at a time, every 10 ms. If no worker has
/// begun a turn for 100 ms, the pool adds a thread. The second such thread takes 200 ms more, the third 300 ms, and so
/// on. An extra thread exits after 5 s without work.
///
/// To save wake-ups, two things may wait 0.1 ms while a worker is busy: messages to another node that an actor sends
/// less than 15 microseconds apart, and an actor that is spawned from outside the pool right after another.
///
/// One thread always stays free for timers and for the system actors that never block (`spawn_options::is_brief`), so
/// user actors cannot delay them. If a user actor blocks, other user actors may wait up to 20 ms, until the pool adds a
/// thread for them. An actor can therefore block until another actor answers. The limit is 256 extra threads.
///
/// A separate thread, the monitor, detects blocked threads, starts new ones, and logs slow turns. It also queues each
/// `runnable` that was passed to `wake_at`, once its deadline arrives.
///
/// Signals are masked in all these threads (signals.hpp). The destructor runs the queued turns and joins the threads.
/// It must run after the actor systems have stopped. If one of the pool's own threads drops the last pointer to the
/// pool, a new thread destroys it. It is never destroyed in the child of a `fork`, or while a handler calls
/// `std::exit`.
class actor_pool final : public actor_executor {
 public:
  struct options {
    /// The number of workers: how many `actor_threads::shared` actors can run in parallel, not counting blocked ones.
    /// With 0, it is `usable_processors()`.
    std::size_t threads{0};
    std::string name{"actors"};  ///< the prefix of the threads' names
    /// Lets `tell` run a short turn of the receiving system actor inline, on the sender's thread, so that the message
    /// need not wait for a pool thread to wake. Messages sent in rapid succession still go to the pool.
    bool tellers_help{true};
    /// How many actors with `actor_threads::blocking` can run in parallel. Their threads start on demand.
    std::size_t blocking_threads{64};
    /// How long a thread keeps checking for the next turn before it sleeps. A turn that comes within this time starts
    /// sooner, but the thread uses a whole processor meanwhile.
    duration spin{0};
    /// An actor that holds a thread for this long with one message is logged as `slow_turn`.
    duration slow_turn{std::chrono::seconds{1}};
  };

  /// Creates a pool and starts its threads. Fails with `invalid_argument` if `threads` or `blocking_threads` exceeds
  /// 1024, if `blocking_threads` is 0, if `spin` is negative or longer than a second, or if `slow_turn` is not above 0.
  [[nodiscard]] static result<std::shared_ptr<actor_pool>> make(options settings);
  ~actor_pool() override;

  [[nodiscard]] result<void> admit(runnable& turn) override;
  void dismiss(runnable& turn) override;
  void execute(runnable& turn) override;
  void execute_first(runnable& turn) override;
  void execute_here(runnable& turn) override;
  /// True if the current turn runs inside `tell`, on the sender's thread (see `options::tellers_help`).
  [[nodiscard]] bool is_at_teller() const noexcept override;
  /// If a turn waits to run on this thread right after the current one, queues it for the pool's threads instead.
  void hand_over() override;
  [[nodiscard]] instant now() const override;
  [[nodiscard]] std::function<instant()> clock_for_senders() const override;
  [[nodiscard]] duration blocking_delay() const override;
  [[nodiscard]] actor_kernel::executor_metrics thread_metrics() const override;
  void wake_at(instant deadline, std::shared_ptr<runnable> turn) override;
  [[nodiscard]] bool wait(const std::atomic<bool>& flag, instant deadline) override;
  void notify() override;
  [[nodiscard]] bool is_own_thread() const noexcept override;
  [[nodiscard]] std::uint32_t forks_at_start() const noexcept override { return forks_at_start_; }

  [[nodiscard]] std::size_t threads() const noexcept { return thread_count_; }
  /// Changes the time after which a handler is logged as slow; see `options::slow_turn`.
  void set_slow_turn(any_duration limit) noexcept;
  /// Returns the pool's socket poller. After the first call, idle threads also wait for sockets. Fails with
  /// `limit_exceeded` if the process has too many open files.
  [[nodiscard]] result<std::shared_ptr<socket_poller>> poller();

 private:
  struct parts;

  actor_pool(const options& settings, std::size_t threads);
  /// Queues a turn for the pool's threads.
  void submit(runnable& turn);

  const std::size_t thread_count_;
  const bool allows_inline_turns_;
  const std::uint32_t forks_at_start_;
  const std::unique_ptr<parts> parts_;
};

}  // namespace muster::os
