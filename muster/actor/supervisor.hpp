#pragma once

#include <vector>

#include "muster/actor/supervision.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Applies the restart limit of an actor's `supervision`. Only the actor's turns use it.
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

 private:
  const supervision rules_;
  std::vector<instant> failure_times_;
};

}  // namespace muster::actor_kernel
