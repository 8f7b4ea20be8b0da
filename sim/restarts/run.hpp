#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/outcome.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::restarts {

/// Injected bugs. Tests use them to prove that the checks find violations.
enum class sabotage : std::uint8_t { none, seeds_do_not_wait, skips_a_row };

[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Restarts subsets of the seeds of a cluster on a healthy network. All servers host a singleton and entities, and
/// guests and members send long backlogs to these meanwhile.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::restarts
