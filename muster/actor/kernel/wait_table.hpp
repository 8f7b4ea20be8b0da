#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/timer_key.hpp"
#include "muster/actor/kernel/wait_key.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// The senders and asks of an actor system that sleep until a blocker is gone. Like a futex, the table does not know
/// their conditions: the owner of a blocker changes its state and then wakes the queue, and a woken waiter checks its
/// condition again. Any thread may use the table. A wake-up takes no lock while the table is empty, and runs no user
/// code.
///
/// Usually only the first waiter of a queue is woken, and it wakes the next one when it leaves. A woken actor may be
/// busy, so the table also wakes one more waiter each millisecond, until one of them finds the blocker again.
class wait_table {
 public:
  using waker = std::function<void()>;

  explicit wait_table(kernel_state& kernel) noexcept : kernel_{kernel} {}

  /// Wakes the first waiter of one queue.
  void wake_first(std::uint64_t source, std::uint64_t detail = 0) { wake({source, detail}, {source, detail}, 1); }
  /// Wakes the first `count_max` waiters of each queue of `source`, or of all sources.
  void wake_each(std::optional<std::uint64_t> source = {}, std::size_t count_max = 1);
  /// Wakes all waiters of `source`, or of all sources. This is for rare events that concern only some in a queue.
  void wake_all(std::optional<std::uint64_t> source = {}) { wake_each(source, SIZE_MAX); }

 private:
  friend class wait_ticket;

  using queue_id = std::pair<std::uint64_t, std::uint64_t>;
  struct queue {
    std::map<std::uint64_t, waker> sleepers;  ///< by the number of their ticket
    timer_key alarm;                          ///< the timer that wakes the first sleeper
  };
  using queue_map = std::map<queue_id, queue>;

  void add(const wait_key& key, std::uint64_t ticket, waker wake_up);
  void remove(const wait_key& key, std::uint64_t ticket);
  /// Wakes up to `count_max` waiters in each of the queues from `first` to `last`.
  void wake(queue_id first, queue_id last, std::size_t count_max);
  void set_alarm(queue_map::value_type& entry, instant due);

  kernel_state& kernel_;
  std::atomic<bool> has_queues_{false};
  guarded<queue_map> queues_;
};

/// One waiter's place in a `wait_table`. The waiter keeps that place if it is woken in vain. The destructor wakes the
/// next waiter, so destroy the ticket after using the room. Only one thread at a time may use a ticket.
class wait_ticket {
 public:
  /// Returns the current blocker, or nothing if the waiter can continue.
  using condition = std::function<std::optional<wait_key>()>;

  wait_ticket() noexcept;
  wait_ticket(const wait_ticket&) = delete;
  wait_ticket& operator=(const wait_ticket&) = delete;
  ~wait_ticket() { leave(); }

  /// Returns immediately, and has `wake_up` called when the blocker may be gone. That call may happen on any thread,
  /// before this function returns, or just after the ticket has been destroyed. `kernel` is the waiter's actor system.
  void sleep(kernel_state& kernel, const condition& blocker, const wait_table::waker& wake_up);

 private:
  void leave();

  const std::uint64_t number_;
  wait_key key_;  // has no table while the ticket is in no queue
};

}  // namespace muster::actor_kernel
