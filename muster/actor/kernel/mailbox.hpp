#pragma once

#include <atomic>
#include <cstdint>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/request_record.hpp"
#include "muster/actor/message_name.hpp"
#include "muster/actor/trace.hpp"

namespace muster::actor_kernel {

class cell;

/// An item in a mailbox: a message, or an internal *signal* such as a request to stop. The mailbox owns the envelope
/// until the actor takes it in a *turn*, which is one run of the actor on a thread.
class envelope : public short_lived {
 public:
  envelope() = default;
  envelope(const envelope&) = delete;
  envelope& operator=(const envelope&) = delete;
  virtual ~envelope() = default;

  /// Hands the content to the actor, during its turn. Propagates the actor's exceptions.
  virtual void deliver(cell& to) = 0;
  /// The message's type, or null for a signal (an internal notice, which never becomes a dead letter).
  [[nodiscard]] virtual const message_type* type() const noexcept { return nullptr; }

  /// True if even a full mailbox must accept this message, because its sender has obeyed backpressure and cannot resend
  /// it.
  [[nodiscard]] virtual bool has_credit() const noexcept { return false; }
  /// True for an internal signal that must stay behind earlier messages while these wait for the actor's next instance
  /// to start.
  [[nodiscard]] virtual bool waits_with_messages() const noexcept { return false; }
  /// True for an internal signal that skips ahead of the messages that are waiting for the actor's coroutines to end.
  [[nodiscard]] virtual bool overtakes(const cell& /*to*/) const noexcept { return false; }

  envelope* next{nullptr};
  request_ptr request;  ///< null unless the message is the request of an ask
  trace_ptr trace;      ///< the sender's trace, or null
  /// When the message was sent, or when it arrived from another node. It may be unset if the receiver has no metrics.
  instant queued_at{instant_never};
  bool is_counted{false};  ///< true if the receiver's metrics count this message as queued
  bool is_encoded{false};  ///< true for a remote message that `deliver` decodes instead of handling
  /// True if the actor's next instance may handle this message, because it is addressed to a singleton or an entity and
  /// not to one instance.
  bool outlives_instance{false};
};

/// A lock-free queue with many writers and one reader. It also records whether the reader is idle. Writers push onto an
/// intrusive stack; the reader takes the whole stack and reverses it (Treiber, "Systems Programming: Coping with
/// Parallelism", 1986). Items are never popped one by one, so there is no ABA problem. `push` and `take` cost one
/// compare-and-swap each. Each writer's envelopes stay in order.
///
/// The reader is the actor. It is idle while it has no turn running or scheduled. In a new mailbox it is not idle.
class mailbox {
 public:
  mailbox() = default;
  mailbox(const mailbox&) = delete;
  mailbox& operator=(const mailbox&) = delete;
  ~mailbox();

  enum class push_result : std::uint8_t {
    queued,
    wake,    ///< queued, and the reader was idle: the caller must schedule a turn
    closed,  ///< not queued, because the mailbox is closed: the caller still owns the envelope
  };
  /// Adds an envelope. Any thread may call it.
  [[nodiscard]] push_result push(envelope& item) noexcept {
    if (item.is_counted) counted_pushes_.fetch_add(1, std::memory_order_relaxed);
    envelope* top = top_.load(std::memory_order_relaxed);
    do {
      if (top == closed_mark()) return push_result::closed;
      item.next = top == idle_mark() ? nullptr : top;
    } while (!top_.compare_exchange_weak(top, &item, std::memory_order_acq_rel, std::memory_order_acquire));
    return top == idle_mark() ? push_result::wake : push_result::queued;
  }

  /// If the reader is idle, ends that state and returns true. The caller then acts as the reader until it schedules a
  /// turn, and passes `item` on by itself. That saves the compare-and-swap of `take`. Any thread may call it.
  [[nodiscard]] bool try_wake(const envelope& item) noexcept {
    envelope* top = top_.load(std::memory_order_relaxed);
    if (top != idle_mark() || !top_.compare_exchange_strong(top, nullptr, std::memory_order_acq_rel)) return false;
    if (item.is_counted) counted_pushes_.fetch_add(1, std::memory_order_relaxed);
    return true;
  }

  /// Takes all envelopes, oldest first. Returns null if the mailbox is empty or closed. Reader only.
  [[nodiscard]] envelope* take() noexcept;
  /// Marks the reader idle, unless the mailbox has envelopes or is closed. After a result of true, the caller must not
  /// touch the actor, because the actor's next turn may have begun on another thread. Reader only.
  [[nodiscard]] bool try_go_idle() noexcept {
    envelope* expected = nullptr;
    return top_.compare_exchange_strong(expected, idle_mark(), std::memory_order_acq_rel, std::memory_order_acquire);
  }
  /// Closes the mailbox unless it has envelopes. Returns whether it is closed. Reader only.
  [[nodiscard]] bool try_close() noexcept {
    envelope* expected = nullptr;
    return top_.compare_exchange_strong(expected, closed_mark(), std::memory_order_acq_rel,
                                        std::memory_order_acquire) ||
           expected == closed_mark();
  }
  struct close_result {
    envelope* waiting{nullptr};  ///< the envelopes that were queued, oldest first
    bool reader_was_idle{false};
  };
  /// Refuses all later pushes. The first caller gets the queued envelopes. Any thread may call it.
  [[nodiscard]] close_result close() noexcept;
  [[nodiscard]] bool is_idle() const noexcept { return top_.load(std::memory_order_acquire) == idle_mark(); }
  [[nodiscard]] bool closed() const noexcept { return top_.load(std::memory_order_acquire) == closed_mark(); }
  /// The number of pushed messages that count in the actor's metrics (`envelope::is_counted`).
  [[nodiscard]] std::uint64_t counted_pushes() const noexcept {
    return counted_pushes_.load(std::memory_order_relaxed);
  }

 private:
  // Sentinel values for `top_`. They are fixed numbers and not addresses of objects, so that they are the same in every
  // shared library.
  // NOLINTBEGIN(performance-no-int-to-ptr): they are never dereferenced
  static envelope* idle_mark() noexcept { return reinterpret_cast<envelope*>(alignof(envelope)); }
  static envelope* closed_mark() noexcept { return reinterpret_cast<envelope*>(2 * alignof(envelope)); }
  // NOLINTEND(performance-no-int-to-ptr)
  static envelope* oldest_first(envelope* newest) noexcept;

  /// The newest envelope, `idle_mark()` or `closed_mark()`. Null if the mailbox is empty and the reader is not idle.
  alignas(2 * sizeof(std::uint64_t)) std::atomic<envelope*> top_{nullptr};
  /// This counter is cheap to update, because it shares a cache line with `top_`, which each sender writes anyway.
  std::atomic<std::uint64_t> counted_pushes_{0};
};

}  // namespace muster::actor_kernel
