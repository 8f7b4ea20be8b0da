#pragma once

#include "bench/workloads/program.hpp"

namespace muster::bench::workloads {

/// The workloads for Muster, with the settings `plain` and `registered`. They use only the public API. A run fails
/// unless its actor system shuts down in time.
[[nodiscard]] library muster_library();

}  // namespace muster::bench::workloads
