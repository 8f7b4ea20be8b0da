#pragma once

#include <cstdint>
#include <string_view>
#include <vector>
#include "sim/worlds.hpp"

namespace muster::sim::services {

/// Defects that the simulator can inject on purpose, outside the code under test. The run must find each of them.
enum class sabotage : std::uint8_t { none, keeps_old_deadlines, drops_renewals, drops_outcomes, skips_view_updates };

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates programs that register, renew, fall silent and return, while masters stall, lose commits and change.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::services
