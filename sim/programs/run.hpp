#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "sim/programs/site.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::programs {

/// Runs three to five programs through graceful restarts, kills, pauses, partitions and lost frames. `make_workload` is
/// called before the first process starts, and may change the settings in `site`, which holds the state of the run.
[[nodiscard]] run_outcome run_cluster(std::uint64_t seed, const seed_options& style,
                                      const std::function<std::unique_ptr<workload>(site&)>& make_workload);

}  // namespace muster::sim::programs
