#pragma once

#include <cstdint>

#include "muster/actor/executor.hpp"

namespace muster::os {

/// Each thread has a slot for the turn that it runs next, without a lock or a queue. A *turn* is one call of
/// `runnable::run`. No other thread can take a turn from this slot, so only a turn that is about to end may fill it:
/// one that promises to be short and not to block (`runnable::is_brief`), or one that yields by scheduling itself.
///
/// The state is thread-local. The argument `pool` only tells thread pools apart, and is never dereferenced.
class next_slot {
 public:
  /// The kind of the calling thread, which decides which turns it may run. A *system turn* calls no user code (see
  /// `turn_kind`).
  enum class thread_kind : std::uint8_t {
    system,  ///< a pool thread that may not run user code now: system turns only
    user,    ///< a pool thread that may run user code: all but `blocking` and `own_thread` turns
    sender,  ///< a thread that is sending a message to an actor: system turns only
  };
  /// The most turns that one call of `run` runs.
  static constexpr int turns_max = 8;

  /// Runs `first`, and then the turn in the slot for as long as there is one. Returns null, or a turn that the caller
  /// must queue: one that has yielded, or that could not run here because of `kind` or `turns_max`.
  [[nodiscard]] static runnable* run(const void* pool, runnable& first, thread_kind kind) noexcept;
  /// Arranges for `turn` to run on this thread right after the current turn. Returns false if the caller must queue it
  /// instead.
  [[nodiscard]] static bool try_put(const void* pool, runnable& turn) noexcept;
  /// Empties the slot. Returns its turn, or null if there was none.
  [[nodiscard]] static runnable* take(const void* pool) noexcept;

  /// Records that this thread sends a message. Returns whether it may run the receiver inline, inside `tell`.
  ///
  /// The result is false during a brief turn: the receiver can run right after that turn, which avoids deeper nesting.
  /// It is also false if the thread sends in rapid succession, because the pool can then handle many of its messages in
  /// one turn.
  [[nodiscard]] static bool record_send() noexcept;
  /// Records that this thread has run out of work, so that its next send does not count as being in rapid succession.
  static void record_pause() noexcept;
  /// True if this thread is running a turn of `pool` inline, inside its own call of `tell`.
  [[nodiscard]] static bool is_on_sender_thread(const void* pool) noexcept;
  /// True if this thread is running a turn of `pool`.
  [[nodiscard]] static bool is_in_turn(const void* pool) noexcept;
};

}  // namespace muster::os
