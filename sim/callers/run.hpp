#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/outcome.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::callers {

/// Deliberate defects of the simulated callers. Tests inject them to prove that the checks find violations.
enum class sabotage : std::uint8_t { none, trusts_first_listing, sends_twice, ends_without_leaving };

[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Runs a few servers, and many callers that send at their first moment: members and guests that live for milliseconds,
/// and guests that stay.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::callers
