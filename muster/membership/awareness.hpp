#pragma once

#include <algorithm>
#include <cstddef>

#include "muster/base/instant.hpp"

namespace muster::membership {

/// The health score that a cluster member keeps about itself; 0 is healthy. The score rises with each sign that this
/// process is slow, and the member then waits longer before it suspects others (the paper "Lifeguard", section IV-A).
/// Internal to this directory.
class awareness {
 public:
  explicit awareness(std::size_t score_max) noexcept : max_{score_max} {}

  void raise_score(std::size_t amount = 1) noexcept { score_ = std::min(max_, score_ + amount); }
  void lower_score() noexcept { score_ -= score_ > 0 ? 1 : 0; }

  [[nodiscard]] std::size_t score() const noexcept { return score_; }
  [[nodiscard]] duration scaled(duration timeout) const noexcept {
    return timeout * static_cast<duration::rep>(score_ + 1);
  }

 private:
  std::size_t max_;
  std::size_t score_{0};
};

}  // namespace muster::membership
