#pragma once

#include <algorithm>
#include <vector>

#include "muster/actor/kernel/timer_key.hpp"
#include "muster/actor/supervision.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Applies the restart limit and the backoff of an actor's `supervision`. Only the actor's turns use it.
class supervisor {
 public:
  explicit supervisor(const supervision& rules) noexcept : rules_{rules} {}

  [[nodiscard]] const supervision& rules() const noexcept { return rules_; }
  /// Records a failure, and returns whether the rules allow another restart.
  [[nodiscard]] bool may_restart(instant now) {
    if (rules_.on_failure != supervision::action::restart) return false;
    std::erase_if(failure_times_, [&](instant failure) { return now - failure >= rules_.window; });
    failure_times_.push_back(now);
    return failure_times_.size() <= rules_.restarts_max;
  }
  /// Returns the delay of the restart after a failure at `now`.
  [[nodiscard]] duration next_backoff(instant now) noexcept {
    const bool keeps_failing = backoff_ != duration{0} && now - restarted_at_ < rules_.backoff_max;
    backoff_ = keeps_failing ? backoff_ + std::min(backoff_, rules_.backoff_max - backoff_) : rules_.backoff;
    restarted_at_ = deadline_after(now, backoff_);
    return backoff_;
  }

 private:
  const supervision rules_;
  std::vector<instant> failure_times_;
  duration backoff_{0};
  instant restarted_at_{};
};

}  // namespace muster::actor_kernel
