#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::load {

/// Deliberate defects in the simulated program, one for each promise of the `checker`.
enum class sabotage : std::uint8_t {
  none,
  hands_over_at_once,  ///< a move does not wait for coroutines
  calls_all_safe,      ///< the callers take each error as safe to repeat
  hashes_at_random,
  never_sheds,  ///< the actors handle each request, however late
};

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates three or four nodes that run the `bank`. Waves of requests use about half of its capacity. In each episode
/// a peak overloads one part of it, or a node leaves or dies and another joins, or both happen at once. At the end,
/// actors move with a long `backlog`.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::load
