#include "muster/os/strand.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

/// The next turn reuses the memory of `batch_`, unless its capacity exceeds this number of tasks.
constexpr std::size_t batch_capacity_max = 4096;

}  // namespace

strand::strand(options settings) : options_{std::move(settings)} {
  MUSTER_INVARIANT(options_.queue_max > 0 && options_.turn_tasks_max > 0, "a strand takes at least one function");
  thread_ = start_thread(options_.name, [this] { run(); });
}

strand::~strand() { stop(); }

bool strand::push(task& function, bool is_bounded, bool& is_full) {
  bool must_wake = false;
  {
    const mutex_guard lock{mutex_};
    if (is_stopping_) return false;
    if (is_bounded && queue_.size() >= options_.queue_max) {
      ++counters_.refused;
      is_full = true;
      return false;
    }
    queue_.push_back(std::move(function));
    counters_.peak_depth = std::max(counters_.peak_depth, queue_.size());
    // Only the first post to a sleeping strand needs to wake it.
    must_wake = std::exchange(is_sleeping_, false);
  }
  if (must_wake) wake_.notify_one();
  return true;
}

result<void> strand::try_post(task function) {
  bool is_full = false;
  if (push(function, /*is_bounded=*/true, is_full)) return {};
  if (is_full) {
    return fail(errc::limit_exceeded, "{} requests are already waiting for '{}', which is the limit",
                options_.queue_max, options_.name);
  }
  return fail(errc::unavailable, "the thread '{}' is stopping and accepts no new requests", options_.name);
}

bool strand::post(task function) {
  bool is_full = false;
  return push(function, /*is_bounded=*/false, is_full);
}

strand::timer strand::at(instant deadline, task function) {
  timer id;
  bool must_wake = false;
  {
    const mutex_guard lock{mutex_};
    id = timer{deadline, ++last_timer_number_};
    if (is_stopping_) return id;
    const auto inserted = timers_.emplace(id, std::move(function)).first;
    // Wake the strand only if the new timer is the earliest one.
    if (inserted == timers_.begin()) must_wake = std::exchange(is_sleeping_, false);
  }
  if (must_wake) wake_.notify_one();
  return id;
}

bool strand::cancel(const timer& id) {
  // Declared before the lock, so that the function is destroyed after the unlock: its destructor may post.
  task cancelled;
  const mutex_guard lock{mutex_};
  const auto found = timers_.find(id);
  if (found == timers_.end()) return false;
  cancelled = std::move(found->second);
  timers_.erase(found);
  return true;
}

void strand::at_turn_end(task hook) { turn_end_hook_ = std::move(hook); }

void strand::wake_at(instant deadline) {
  // No wake-up is needed: the caller is the strand's own thread, which reads `wake_at_` before it sleeps.
  const mutex_guard lock{mutex_};
  wake_at_ = deadline;
}

void strand::run_due_timers(instant cutoff) {
  // Take timers one by one, so that a timer can cancel the next. A timer that is set during this loop also runs if it
  // is due by `cutoff`, the time at which the turn began. A timer that reschedules itself for `now()` is due after
  // `cutoff`, so it waits for the next turn.
  while (true) {
    task function;
    {
      const mutex_guard lock{mutex_};
      if (timers_.empty() || timers_.begin()->first.deadline > cutoff) return;
      function = std::move(timers_.begin()->second);
      timers_.erase(timers_.begin());
      ++counters_.tasks;
    }
    function();
  }
}

void strand::run() noexcept {
  thread_id_ = std::this_thread::get_id();
  bool is_last_turn = false;
  while (!is_last_turn) {
    {
      mutex_lock lock{mutex_};
      while (queue_.empty() && !is_stopping_) {
        const instant deadline = timers_.empty() ? wake_at_ : std::min(wake_at_, timers_.begin()->first.deadline);
        if (deadline <= os::now()) break;
        is_sleeping_ = true;
        if (deadline == instant_never) {
          wake_.wait(lock);
        } else {
          wake_.wait_until(lock, to_steady(deadline));
        }
      }
      is_sleeping_ = false;
      if (wake_at_ <= os::now()) wake_at_ = instant_never;
      if (queue_.size() <= options_.turn_tasks_max) {
        batch_.swap(queue_);
      } else {
        const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(options_.turn_tasks_max);
        batch_.assign(std::make_move_iterator(queue_.begin()), std::make_move_iterator(end));
        queue_.erase(queue_.begin(), end);
      }
      counters_.tasks += batch_.size();
      ++counters_.turns;
      is_last_turn = is_stopping_ && queue_.empty();
    }

    const instant start_time = os::now();
    if (!is_last_turn) run_due_timers(start_time);
    for (task& function : batch_) {
      function();
      // Release the function's captures now, not at the end of the turn.
      function.reset();
    }
    batch_.clear();
    if (batch_.capacity() > batch_capacity_max) batch_ = std::vector<task>{};
    if (turn_end_hook_) turn_end_hook_();
    const duration elapsed = os::now() - start_time;
    const mutex_guard lock{mutex_};
    counters_.longest_turn = std::max(counters_.longest_turn, elapsed);
  }
  // Clear the id, because a later thread may get the same one and would then pass `is_current_thread`.
  thread_id_ = std::thread::id{};
}

void strand::stop() {
  MUSTER_INVARIANT(!is_current_thread(), "a strand cannot wait for its own end");
  const mutex_guard stop_lock{stop_mutex_};
  if (!thread_.joinable()) return;
  {
    const mutex_guard lock{mutex_};
    is_stopping_ = true;
    is_sleeping_ = false;
  }
  wake_.notify_one();
  thread_.join();
  std::map<timer, task> never_run;
  const mutex_guard lock{mutex_};
  never_run.swap(timers_);
}

strand::usage strand::current_usage() const {
  const mutex_guard lock{mutex_};
  usage out = counters_;
  out.depth = queue_.size();
  out.queue_max = options_.queue_max;
  out.timers = timers_.size();
  return out;
}

}  // namespace muster::os
