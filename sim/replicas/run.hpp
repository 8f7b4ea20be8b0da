#pragma once

#include <cstdint>
#include <cstdio>

#include "sim/outcome.hpp"
#include "sim/replicas/scenario.hpp"

namespace muster::sim::replicas {

struct run_options {
  sabotage defect{sabotage::none};
  bool is_long{false};        ///< the phase with faults lasts six times as long
  std::FILE* trace{nullptr};  ///< the file for the trace; null for none
  bool has_arbiter{false};    ///< it chooses the master, in place of the operator
  bool has_commands{true};    ///< whether the seed may add an operator's overlapping commands
};

/// Simulates one master and its slaves. The same seed and options always give the same run. In the *safety* phase,
/// callers propose changes while random faults occur. Then, in the *liveness* phase, the faults stop, and a simulated
/// operator chooses one replica as the master. Within a limit of virtual time, all slaves must catch up with that
/// master, and a new change must succeed.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const run_options& options);

}  // namespace muster::sim::replicas
