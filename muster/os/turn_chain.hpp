#pragma once

#include <cstdint>

#include "muster/actor/executor.hpp"

namespace muster::os {

/// Runs a chain of turns on one thread, without a lock or a queue. A *turn* is one call of `runnable::run`. A turn is
/// *brief* if its runnable declares that it is short and never blocks (`runnable::is_brief`). When a brief turn
/// schedules other turns, the first of them (its *successor*) runs next on the same thread, because waking another
/// thread takes longer than most turns. A turn that schedules itself is its own successor, which its thread queues when
/// the turn has ended. The state is thread-local; the argument `pool` only tells thread pools apart, and is never
/// dereferenced.
class turn_chain {
 public:
  /// The kind of thread on which the chain runs. It decides which turns may join the chain. A *system turn* calls no
  /// user code (see `turn_kind`). A *user slot* is the permission of a pool thread to run user code (see
  /// `turn_schedule`).
  enum class thread_kind : std::uint8_t {
    system_slot,  ///< a pool thread that may not run user code now: system turns only
    user_slot,    ///< a pool thread that may run user code: all but `blocking` and `own_thread` turns
    sender,       ///< a thread that is sending a message to an actor: system turns only
  };
  /// The most turns in one chain. After that many, the next successor goes to the back of the pool's queue.
  static constexpr int length_max = 8;

  /// Runs `first`, then the turn that it scheduled to run next (its successor), and so on. Increments `length` for each
  /// turn. Returns null, or a successor that could not run here because of `kind` or `length_max`. The caller must
  /// schedule that successor.
  [[nodiscard]] static runnable* run(const void* pool, runnable& first, thread_kind kind, int& length) noexcept;

  /// Records that this thread sends a message. Returns whether it may run the receiver inline, inside `tell`.
  ///
  /// The result is false during a short, non-blocking turn (`runnable::is_brief`): the receiver can run right after
  /// that turn, which avoids deeper nesting. It is also false if the thread sends in rapid succession, because the pool
  /// can then handle many of its messages in one turn.
  [[nodiscard]] static bool record_send() noexcept;
  /// Records that this thread has run out of work, so that its next send does not count as being in rapid succession.
  static void record_pause() noexcept;
  /// True if this thread is running a turn of `pool` inline, inside its own call of `tell`.
  [[nodiscard]] static bool is_on_sender_thread(const void* pool) noexcept;
  /// Arranges for `turn` to run on this thread right after the current turn. Returns false if the caller must queue it
  /// instead.
  [[nodiscard]] static bool try_set_successor(const void* pool, runnable& turn) noexcept;
  /// Removes and returns the turn that was to run on this thread right after the current one, or null if there is none.
  [[nodiscard]] static runnable* take_successor(const void* pool) noexcept;
};

}  // namespace muster::os
