#include "muster/testing/process_executor.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim {

void process_executor::execute(runnable& work) {
  if (blocking_threads_ != 0 && work.turns() == turn_kind::blocking) {
    waiting_blocking_turns_.push_back(&work);
    return start_blocking_turns();
  }
  // Sometimes delay user code by up to 20 ms, which is much longer than the usual latency of the simulated network.
  const bool is_user_code = work.turns() != turn_kind::system;
  const bool is_late = is_user_code && random_.chance(1, 10);
  const std::chrono::microseconds delay{random_.below(is_late ? 20'000 : 100)};
  clock_.at(std::max(clock_.now(), paused_until_) + delay, [this, &work] { run_turn(work); });
}

void process_executor::start_blocking_turns() {
  while (running_blocking_turns_ < blocking_threads_ && !waiting_blocking_turns_.empty()) {
    ++running_blocking_turns_;
    blocking_estimate_.handle_started(now());
    clock_.at(std::max(clock_.now(), paused_until_) + blocking_turn_time_,
              [this, work = waiting_blocking_turns_.front()] {
                --running_blocking_turns_;
                blocking_estimate_.handle_ended(blocking_turn_time_);
                run_turn(*work);
                start_blocking_turns();
              });
    waiting_blocking_turns_.pop_front();
  }
}

void process_executor::run_turn(runnable& work) {
  if (is_frozen_) return frozen_work_.push_back([this, &work] { run_turn(work); });
  is_paused() ? execute(work) : work.run();
}

void process_executor::thaw() {
  is_frozen_ = false;
  for (task& work : std::exchange(frozen_work_, {})) clock_.at(clock_.now(), std::move(work));
}

void process_executor::wake_at(instant deadline, std::shared_ptr<runnable> work) {
  instant& due = alarms_.try_emplace(work.get(), instant_never).first->second;
  if (std::exchange(due, deadline) == deadline || deadline == instant_never) return;
  clock_.at(deadline + clock_lag_, [this, alarm_work = std::move(work)] { fire_alarm(alarm_work); });
}

void process_executor::fire_alarm(const std::shared_ptr<runnable>& work) {
  if (is_frozen_) return frozen_work_.push_back([this, work] { fire_alarm(work); });
  if (is_paused()) return clock_.at(paused_until_, [this, work] { fire_alarm(work); });
  instant& due = alarms_.at(work.get());
  if (due > clock_.now()) return;  // `wake_at` has since postponed or cancelled this alarm.
  due = instant_never;
  work->run();
}

bool process_executor::wait(const std::atomic<bool>& flag, instant deadline) {
  while (!flag && clock_.run_one_until(deadline == instant_never ? deadline : deadline + clock_lag_)) {
  }
  return flag;
}

}  // namespace muster::sim
