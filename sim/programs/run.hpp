#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "sim/programs/run_state.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::programs {

/// Runs three to five programs through graceful restarts, kills, pauses, partitions and lost frames. `make_workload` is
/// called before the first process starts, and may change the settings in `run_state`.
[[nodiscard]] run_outcome run_cluster(std::uint64_t seed, const seed_options& options,
                                      const std::function<std::unique_ptr<workload>(run_state&)>& make_workload);

}  // namespace muster::sim::programs
