#pragma once

#include <algorithm>
#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::grid_node {

/// Delays between attempts that fail. Each is twice the one before, and up to a quarter shorter at random, so that
/// attempts that failed together do not come again together.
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
