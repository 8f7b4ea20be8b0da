#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::accidents {

/// Defects that the simulator can inject on purpose, outside the code under test. The run must find each of them.
enum class sabotage : std::uint8_t {
  none,
  hides_terms,        ///< replicas do not show nodes their history, as before 0.4.0
  node_forgets_grid,  ///< a node's file about its grid is never written
  forces_copies,      ///< a restored database starts with --force
  loss_trusts_slave,  ///< a damaged master takes a slave's history for its own
};

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates replicas without an arbiter, and nodes, while one disk after the other is wiped, restored, cloned or
/// damaged. While one replica has the acknowledged data and no operator forces anything, no program may stop and
/// nothing acknowledged may be discarded.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::accidents
