#pragma once

#include <cstdint>
#include <cstdio>

#include "sim/outcome.hpp"
#include "sim/peers/scenario.hpp"

namespace muster::sim::peers {

struct run_options {
  sabotage defect{sabotage::none};
  bool is_long{false};        ///< the phase with faults lasts six times as long
  std::FILE* trace{nullptr};  ///< where the trace goes; nowhere if null
};

/// Simulates one cluster. The seed determines the whole run. In the *safety* phase the nodes handle random calls while
/// faults occur. In the *liveness* phase the faults stop. Within a time limit, all nodes must then form one cluster and
/// list exactly the registered actors.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const run_options& options);

}  // namespace muster::sim::peers
