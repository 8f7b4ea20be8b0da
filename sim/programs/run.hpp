#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "sim/programs/run_state.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::programs {

/// Simulates a cluster of three to five nodes, with graceful restarts, kills, pauses, partitions, lost messages and
/// machines that vanish. After each fault the cluster must serve again within a bound. With an arbiter or a majority of
/// the hosts, one side of a lasting split must also serve. `make_workload` is called before the first process starts,
/// and may change the settings in `run_state`.
[[nodiscard]] run_outcome run_cluster(std::uint64_t seed, const seed_options& options,
                                      const std::function<std::unique_ptr<workload>(run_state&)>& make_workload);

}  // namespace muster::sim::programs
