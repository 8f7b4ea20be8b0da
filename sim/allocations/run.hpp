#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::allocations {

/// Defects that the simulator can inject on purpose, outside the code under test. The checker must find each of them.
enum class sabotage : std::uint8_t { none, keeps_ended_sessions, misses_updates, reverses_answers, loses_owners };

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates the sessions and allocations of a registry's master. Clients allocate and release objects, and end their
/// sessions or let them expire. Meanwhile objects are moved or removed, and servers fail. At the end all clients
/// vanish, and the master must forget their sessions, allocations and requests.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::allocations
