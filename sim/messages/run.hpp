#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::messages {

/// Deliberate defects of the simulated programs. Tests inject them to prove that the checks find violations.
enum class sabotage : std::uint8_t {
  none,
  hides_letters,    ///< a sender overlooks its dead letters
  handles_twice,    ///< a receiver counts some messages twice
  invents_letters,  ///< a sender counts a delivered message as refused
};
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Runs programs that stream small and large messages to each other's actors, and count their dead letters.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::messages
