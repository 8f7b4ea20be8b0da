#pragma once

#include <algorithm>
#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::grid_node {

/// Exponential backoff with jitter. The delay doubles each time, up to `longest`. `next` shortens its result at random
/// by up to a quarter, so attempts that failed together are not retried together.
class backoff {
 public:
  explicit backoff(duration first) noexcept : first_{first} {}

  [[nodiscard]] duration next(duration longest, prng& random) noexcept {
    last_ = std::clamp(2 * last_, first_, longest);
    return last_ - duration{random.below(static_cast<std::uint64_t>(last_.count() / 4))};
  }
  void reset() noexcept { last_ = {}; }

 private:
  duration first_;
  duration last_{};
};

}  // namespace muster::grid_node
