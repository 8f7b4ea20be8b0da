#pragma once

#include <algorithm>
#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::grid::node {

/// Exponential backoff with jitter. The delay doubles each time, up to `delay_max`. `next` shortens its result at
/// random by up to a quarter, so attempts that failed together are not retried together.
class backoff {
 public:
  explicit backoff(duration first_delay) noexcept : first_delay_{first_delay} {}

  [[nodiscard]] duration next(duration delay_max, prng& random) noexcept {
    last_delay_ = std::clamp(2 * last_delay_, first_delay_, delay_max);
    return last_delay_ - duration{random.below(static_cast<std::uint64_t>(last_delay_.count() / 4))};
  }
  void reset() noexcept { last_delay_ = {}; }

 private:
  duration first_delay_;
  duration last_delay_{};
};

}  // namespace muster::grid::node
