#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/blocking_estimate.hpp"
#include "muster/actor/kernel/timer_key.hpp"
#include "muster/base/any_duration.hpp"
#include "muster/base/prng.hpp"
#include "muster/testing/scheduler.hpp"

namespace muster::sim {

/// Runs the actors of one process in virtual time. A *turn* is one run of an actor, in which it handles some messages.
/// Each turn starts after a random delay, as on a thread pool. The executor must exist while `clock` runs events.
class process_executor final : public actor_executor {
 public:
  process_executor(scheduler& clock, std::uint64_t seed) noexcept : clock_{clock}, random_{seed} {}

  /// Stops the process for `length`, as SIGSTOP and a later SIGCONT would.
  void pause(any_duration length) noexcept {
    const instant end = actor_kernel::deadline_after(clock_.now(), length);
    if (end == instant_never) return freeze();
    paused_until_ = end;
  }
  [[nodiscard]] bool is_paused() const noexcept { return clock_.now() < paused_until_; }
  /// Stops running the process's actors until `thaw` is called. This simulates a killed process, whose actors must
  /// still be destroyed later.
  void freeze() noexcept { is_frozen_ = true; }
  void thaw();
  /// Sets the process's clock back by `length`. This is an injected bug, which tests the simulation's checker.
  void set_clock_back(duration length) noexcept { clock_lag_ += length; }
  /// From now on each blocking turn takes `turn_time`, and at most `count` of them run at once. A turn has its effects
  /// at the end of that time.
  void set_blocking_threads(std::size_t count, any_duration turn_time) noexcept {
    blocking_threads_ = count;
    blocking_turn_time_ = turn_time;
  }

  void execute(runnable& work) override;
  [[nodiscard]] instant now() const override { return clock_.now() - clock_lag_; }
  [[nodiscard]] duration blocking_delay() const override {
    return blocking_estimate_.delay(waiting_blocking_turns_.size(), blocking_threads_, now());
  }
  void wake_at(instant deadline, std::shared_ptr<runnable> work) override;
  [[nodiscard]] bool wait(const std::atomic<bool>& flag, instant deadline) override;
  void notify() override {}

 private:
  void run_turn(runnable& work);
  void start_blocking_turns();
  void fire_alarm(const std::shared_ptr<runnable>& work);

  scheduler& clock_;
  prng random_;
  instant paused_until_{};
  bool is_frozen_{false};
  std::vector<task> frozen_work_;
  duration clock_lag_{0};
  std::size_t blocking_threads_{0};  // 0: blocking turns run like all others
  duration blocking_turn_time_{0};
  std::size_t running_blocking_turns_{0};
  std::deque<runnable*> waiting_blocking_turns_;
  actor_kernel::blocking_estimate blocking_estimate_;
  std::map<const runnable*, instant> alarms_;  // the deadline of the latest `wake_at` for each runnable
};

}  // namespace muster::sim
