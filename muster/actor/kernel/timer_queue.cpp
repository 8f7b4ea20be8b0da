#include "muster/actor/kernel/timer_queue.hpp"

#include <utility>

namespace muster::actor_kernel {

void timer_queue::set_alarm(state& locked) {
  // Only move the executor's wake-up (the alarm) to an earlier time. If the earliest timer was cancelled, the alarm
  // goes off too soon. That is harmless: `run` finds no expired timer and sets the next alarm.
  if (locked.timers.empty() || locked.timers.begin()->first.due >= locked.alarm) return;
  locked.alarm = locked.timers.begin()->first.due;
  // We hold the lock during `wake_at`, so that one thread cannot overwrite another thread's earlier alarm with a later
  // one. This cannot deadlock, because `wake_at` only schedules `run` and does not call it.
  executor_.wake_at(locked.alarm, shared_from_this());
}

void timer_queue::add(const timer_key& key, ref_target_ptr target) {
  state_.with([&](state& locked) {
    if (locked.closed) return;
    // Try to insert at the end, which avoids a search: among timers with equal delays, the newest is due last.
    locked.timers.emplace_hint(locked.timers.end(), key, std::move(target));
    set_alarm(locked);
  });
}

void timer_queue::cancel(const timer_key& key) {
  // Destroy the entry after releasing the lock, because it may hold the last reference to the timer's target.
  timer_map::node_type cancelled;
  state_.with([&](state& locked) { cancelled = locked.timers.extract(key); });
}

void timer_queue::close() {
  timer_map dropped;
  state_.with([&](state& locked) {
    locked.closed = true;
    dropped.swap(locked.timers);
    executor_.wake_at(instant_never, shared_from_this());  // cancels the alarm
  });
}

void timer_queue::run() noexcept {
  const instant now = executor_.now();
  // Take one expired timer at a time, because its handler may add a timer that is due before the rest, as `ask_table`
  // does.
  const auto take_expired = [&](state& locked) -> timer_map::node_type {
    const auto first = locked.timers.begin();
    if (first != locked.timers.end() && first->first.due <= now) return locked.timers.extract(first);
    locked.alarm = instant_never;
    set_alarm(locked);
    return {};
  };
  while (const auto expired = state_.with(take_expired)) {
    // The previous iteration may have woken an actor, which now waits to run next on this thread. Move that actor to
    // another thread, so that it need not wait for the end of this loop.
    executor_.hand_over();
    expired.mapped()->handle_timer(expired.key().number);
  }
}

}  // namespace muster::actor_kernel
