#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "muster/actor/kernel/timer_key.hpp"
#include "muster/actor/supervision.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Applies the restart limit and the backoff of an actor's `supervision`. Only the actor's turns use it.
class supervisor {
 public:
  static constexpr std::size_t default_limit = 10;
  static constexpr std::size_t no_limit = SIZE_MAX;

  explicit supervisor(const supervision& rules) noexcept : rules_{rules} {}

  [[nodiscard]] const supervision& rules() const noexcept { return rules_; }
  /// Records a failure, and returns whether the rules allow another restart.
  [[nodiscard]] bool may_restart(instant now) {
    const std::size_t limit = rules_.restarts_max.value_or(rules_.backoff > duration{0} ? no_limit : default_limit);
    if (!rules_.restarts() || limit == no_limit) return rules_.restarts();
    std::erase_if(failure_times_, [&](instant failure) { return now - failure >= rules_.window; });
    failure_times_.push_back(now);
    return failure_times_.size() <= limit;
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
