#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

/// Fault injection shared by the worlds.
namespace muster::sim {

/// The length of a fault: 20 ms plus up to `most`.
[[nodiscard]] inline duration fault_length(prng& random, duration most) {
  return std::chrono::milliseconds{20} +
         duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(most.count())))};
}

/// A random delay until the next fault, with mean `about`.
[[nodiscard]] inline duration until_next_fault(prng& random, duration about) {
  const auto mean = static_cast<std::uint64_t>(about.count());
  return duration{static_cast<duration::rep>(mean / 4 + random.below(mean * 3 / 2))};
}

/// Runs a random action on `on`. `choices` are (weight, action) pairs whose weights add up to `total`.
template <typename Choices, typename On>
void do_one_of(const Choices& choices, std::uint64_t total, prng& random, On& on) {
  auto drawn = random.below(total);
  for (const auto& [share, make] : choices) {
    if (drawn < share) {
      make(on);
      return;
    }
    drawn -= share;
  }
}

/// Runs a world until the condition holds, checking every `interval`. Returns false after `bound` or a violation.
template <typename World, typename Condition>
[[nodiscard]] bool step_until(World& on, const Condition& holds, duration bound, duration interval) {
  const instant end = on.clock().now() + bound;
  instant look = on.clock().now();
  while (on.clock().now() < end) {
    if (!on.step()) return false;
    if (on.clock().now() >= look) {
      if (holds()) return true;
      look = on.clock().now() + interval;
    }
  }
  return holds();
}

}  // namespace muster::sim
