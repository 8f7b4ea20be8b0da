#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::membership {

/// A random duration between 0.5 and 1.5 times `mean`.
[[nodiscard]] inline duration jittered(prng& random, duration mean) {
  const auto range = static_cast<std::uint64_t>(mean.count());
  return duration{static_cast<duration::rep>(range / 2 + random.below(range + 1))};
}

}  // namespace muster::membership
