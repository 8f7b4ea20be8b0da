#pragma once

#include <cstdint>
#include <cstdio>

#include "sim/nodes/scenario.hpp"
#include "sim/outcome.hpp"

namespace muster::sim::nodes {

struct run_options {
  sabotage defect{sabotage::none};
  bool is_long{false};        ///< the phase with faults is six times as long
  std::FILE* trace{nullptr};  ///< the file for the trace; null for none
};

/// Simulates one grid of replicas and nodes. First, callers change the deployed application and use its servers while
/// faults occur. Then the grid must converge (checker.hpp). Finally the master is killed, unless it is the only
/// replica. Each running replica must then locate every enabled server that starts on demand.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const run_options& options);

}  // namespace muster::sim::nodes
