#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::routing {

/// Deliberate defects of the simulated programs. Tests inject them to prove that the checks find violations.
enum class sabotage : std::uint8_t {
  none,
  ignores_role,     ///< also routes jobs to nodes that lack the role "worker"
  misnames_worker,  ///< spawns workers under another path than the one that jobs are routed to
  drops_jobs,
  drops_news,  ///< drops publications; "news" is the name of their topic
  publishes_twice,
  delays_news,
  stays_subscribed,
};
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Runs programs that route jobs to an actor path and publish to a topic, while workers and subscribers come and go.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::routing
