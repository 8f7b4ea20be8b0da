#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

/// Fault injection shared by the simulations.
namespace muster::sim {

/// The length of a fault: 20 ms plus a random time of up to `extra_max`.
[[nodiscard]] inline duration fault_length(prng& random, duration extra_max) {
  return std::chrono::milliseconds{20} +
         duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(extra_max.count())))};
}

/// A random delay until the next fault, `mean` on average.
[[nodiscard]] inline duration until_next_fault(prng& random, duration mean) {
  const auto mean_ticks = static_cast<std::uint64_t>(mean.count());
  return duration{static_cast<duration::rep>(mean_ticks / 4 + random.below(mean_ticks * 3 / 2))};
}

/// Picks a random action and calls `action(injector)`. `choices` are (weight, action) pairs whose weights add up to
/// `total`.
template <typename Choices, typename Injector>
void run_random_action(const Choices& choices, std::uint64_t total, prng& random, Injector& injector) {
  auto roll = random.below(total);
  for (const auto& [weight, action] : choices) {
    if (roll < weight) {
      action(injector);
      return;
    }
    roll -= weight;
  }
}

/// Runs the simulation until `condition` holds, testing it every `interval`. Returns false if `timeout` passes first,
/// or if `simulation.step()` fails because a guarantee was violated or no event is left.
template <typename Simulation, typename Condition>
[[nodiscard]] bool step_until(Simulation& simulation, const Condition& condition, duration timeout, duration interval) {
  const instant end = simulation.clock().now() + timeout;
  instant next_check = simulation.clock().now();
  while (simulation.clock().now() < end) {
    if (!simulation.step()) return false;
    if (simulation.clock().now() >= next_check) {
      if (condition()) return true;
      next_check = simulation.clock().now() + interval;
    }
  }
  return condition();
}

}  // namespace muster::sim
