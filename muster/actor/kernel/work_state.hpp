#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"

namespace muster::actor_kernel {

/// The state that an `awaitable` shares with its work. The work writes its `outcome` or `exception` on any thread, and
/// then sends the `done_signal`. All else happens in the turns of the *owner*, the actor that has started the work.
class work_state {
 public:
  explicit work_state(cell& owner) noexcept : owner_{&owner}, generation_{owner.work().generation} {}
  /// Logs the work's exception, unless a coroutine or an asker has received it.
  virtual ~work_state();

  [[nodiscard]] cell& owner() const noexcept { return *owner_; }
  /// True if `candidate` is the actor that started the work, and its running code belongs to the same instance.
  [[nodiscard]] bool belongs_to(cell& candidate) const noexcept {
    return owner_ == &candidate && generation_ == candidate.work().generation;
  }

  [[nodiscard]] bool is_done() const noexcept { return is_done_; }
  void add_waiter(coroutine_set::position waiter) {
    waiter->awaited = this;
    // The coroutine is about to suspend. Save its trace, which a `trace_scope` may have changed, and restore the trace
    // of its caller.
    waiter->context.trace.swap(owner_->work().trace);
    waiters_.push_back(waiter);
  }
  void forget_waiters() noexcept { waiters_.clear(); }
  /// True if this work has stalled (see `stop_schedule`), so that a graceful stop waits for it only until
  /// `times.stall_deadline`. Always true if the work is a coroutine, because what that coroutine awaits is checked
  /// separately.
  [[nodiscard]] bool has_stalled(const stop_schedule& times, instant now) const noexcept {
    return is_coroutine || (!is_done_ && (sleeps_until > times.drained_by || asked_at <= now - times.stall_time));
  }
  /// Calls `then` when the work is done, or immediately if it already is. Until then the work counts as one of the
  /// owner's coroutines, and a stop or restart destroys `then`. Throws `std::logic_error` at a second call.
  static void when_done(std::shared_ptr<work_state> work, task then);
  /// Like `when_done`, for a promise. `then` takes the outcome, on the thread that fulfils the promise. So it does not
  /// delay the owner's messages, and runs even if the owner has stopped.
  void when_fulfilled(task then);
  /// Makes `work` the state of a new promise, which fails with `timed_out` after `timeout`.
  static void begin_promise(const std::shared_ptr<work_state>& work, duration timeout);
  /// Returns true for the first caller, who must then write the promise's outcome and call `handle_fulfilled`. Any
  /// thread may call these functions.
  [[nodiscard]] bool try_claim_promise() noexcept { return !is_fulfilled_.exchange(true); }
  [[nodiscard]] bool is_fulfilled() const noexcept { return is_fulfilled_; }
  static void handle_fulfilled(std::shared_ptr<work_state> work);
  /// Fails a promise and returns true, unless it already has an outcome.
  static bool try_fail_promise(std::shared_ptr<work_state> work, const error& cause);
  /// Marks the work as done, and wakes the coroutines that await it, unless a stop or restart has destroyed them.
  void handle_done();
  void handle_awaited() noexcept { was_awaited_ = true; }
  /// Throws the work's exception, if any. Also throws if the work was never awaited, even if it is done, so that a
  /// forgotten `co_await` fails regardless of timing.
  void check_readable();

  std::exception_ptr exception;
  instant sleeps_until{instant::min()};
  instant asked_at{instant_never};
  bool is_coroutine{false};
  bool is_promise{false};
  bool is_taken{false};
  bool is_exception_seen{false};

 private:
  void claim_outcome();
  virtual void set_error(const error& cause) = 0;

  const boost::intrusive_ptr<cell> owner_;
  const std::uint64_t generation_;
  std::vector<coroutine_set::position, short_lived_allocator<coroutine_set::position>> waiters_;
  task then_;
  timer_id timeout_timer_{};
  std::atomic<bool> is_fulfilled_{false};
  std::atomic<bool> is_second_call_{false};  // of `when_fulfilled` and `handle_fulfilled`, the second calls `then_`
  bool has_successor_{false};
  bool is_done_{false};
  bool was_awaited_{false};
};

template <typename T>
struct typed_work_state final : work_state {
  using work_state::work_state;

  /// Moves the outcome out. Afterwards `check_readable` throws, so no copy of the `awaitable` reads a moved-from value.
  [[nodiscard]] result<T> take_outcome() {
    is_taken = true;
    return *std::move(outcome);
  }

  std::optional<result<T>> outcome;

 private:
  void set_error(const error& cause) override { outcome.emplace(std::unexpect, cause); }
};

/// Returns a mailbox item that calls `handle_done` in a turn of the actor that started the work.
[[nodiscard]] std::unique_ptr<envelope> done_signal(std::shared_ptr<work_state> state);

}  // namespace muster::actor_kernel
