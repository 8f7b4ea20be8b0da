#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "muster/actor/executor_metrics.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/process_state.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// The operation of a thread that runs a function for `run_blocking`.
extern const message_type blocking_operation;

/// A watchdog that logs slow turns while they are still running. A hung thread cannot report itself, so each thread
/// only records what it is running, and a separate thread calls `check`. Recording takes no lock and reads no clock.
/// Thread-safe.
class turn_watch {
 public:
  /// Registers the constructing thread with the watchdog for the lifetime of this object.
  class watched_thread {
   public:
    explicit watched_thread(turn_watch& watch);
    watched_thread(const watched_thread&) = delete;
    watched_thread& operator=(const watched_thread&) = delete;
    ~watched_thread();

    /// From now on, also counts each message that this thread handles in `counter`, unless that is null.
    void count_messages_in(std::atomic<std::uint64_t>* counter) noexcept { message_count_ = counter; }

   private:
    friend class turn_watch;

    void note(const message_type& operation) noexcept {
      operation_count_.store(operation_count_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
      operation_.store(&operation, std::memory_order_release);
      if (message_count_ == nullptr) return;
      message_count_->store(message_count_->load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    }

    turn_watch& watch_;
    const exit_watch exit_watch_;
    // Only the watched thread writes the next four members.
    std::atomic<std::uint64_t>* message_count_{nullptr};
    std::atomic<cell*> actor_{nullptr};
    std::atomic<const message_type*> operation_{nullptr};
    std::atomic<std::uint64_t> operation_count_{0};
    // `check` detects a slow handler with these members: the value of `operation_count_` that it last saw, and since
    // when that value is unchanged. The watchdog's lock guards them.
    std::uint64_t seen_count_{0};
    instant seen_since_{};
    bool is_slow_{false};
  };

  /// Marks this thread as running the actor's code. The scope must end before the actor's turn does. It has no effect
  /// on a thread that is not watched, or for an actor that may run inside another one's turn.
  class scope {
   public:
    scope(cell& actor, const message_type& operation) noexcept;
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;
    ~scope() {
      if (thread_ != nullptr) thread_->actor_.store(nullptr, std::memory_order_release);
    }

   private:
    watched_thread* const thread_;
  };

  /// Records that the running actor starts other work, such as a resumed coroutine, so that the watchdog times it
  /// separately.
  static void note_operation(const message_type& operation) noexcept;
  /// Call this in an actor's last turn. Afterwards the watchdog holds no raw pointer to the actor.
  static void forget_actor() noexcept;

  explicit turn_watch(duration limit) noexcept : limit_{limit} {}
  void set_limit(duration limit) noexcept { limit_ = limit; }

  /// Logs slow turns, and returns the time of the next check. Only one thread may call it.
  [[nodiscard]] instant check(instant now);
  [[nodiscard]] std::vector<running_handler> running_handlers(instant now) const;
  [[nodiscard]] std::uint64_t slow_count() const noexcept { return slow_count_; }
  [[nodiscard]] std::uint64_t slow_shared_count() const noexcept { return slow_shared_count_; }

 private:
  struct slow_turn {
    running_handler handler;
    const watched_thread* thread;  ///< never dereferenced, because the thread may have exited
    instant since;
  };

  /// Returns the handler that the thread is running, if any. The caller must hold the lock of `threads_`.
  [[nodiscard]] std::optional<running_handler> handler_of(const watched_thread& thread, instant now) const;
  void report_start(slow_turn turn, instant now);

  std::atomic<duration> limit_;
  std::atomic<std::uint64_t> slow_count_{0};
  std::atomic<std::uint64_t> slow_shared_count_{0};
  guarded<std::vector<watched_thread*>> threads_;
  // True while the holder of that lock may have a raw pointer to an actor; see `forget_actor`.
  mutable std::atomic<bool> is_reading_{false};

  // Only `check` uses the following members, so they need no lock.
  std::vector<slow_turn> logged_;  // slow turns whose start was logged, but not yet their end
  instant window_end_{instant::min()};
  std::size_t lines_in_window_{0};
  std::uint64_t left_out_{0};
};

}  // namespace muster::actor_kernel
