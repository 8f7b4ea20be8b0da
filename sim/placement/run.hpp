#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::placement {

/// Deliberate defects in the simulated programs and their environment, to prove that the checker detects them.
enum class sabotage : std::uint8_t {
  none,
  ignores_majority,  ///< the nodes run without `keep_majority`, but the checker still expects its guarantees
  stops_clocks,      ///< the clock of a paused node stops too, so the node does not notice that its lease has expired
  sends_twice,
  drops_messages
};

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates a cluster whose nodes host a singleton and entities. The nodes send numbered messages to these actors.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::placement
