#pragma once

#include <cstdint>
#include <string_view>
#include <vector>
#include "sim/worlds.hpp"

namespace muster::sim::agents {

/// Defects that the simulator can inject on purpose, outside the code under test. The run must find each of them.
enum class sabotage : std::uint8_t {
  none,
  forgets_writes,
  drops_reports,
  outlasts_grace,
  drops_answers,
  hides_silence,
  drops_versions,
  hides_cut
};

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates 2 to 5 agents and 1 to 3 replicas. Programs register, fail and read, while disks refuse, the network is
/// cut, and processes stop or are killed.
///
/// A third of the seeds are *gentle*: they have one fault at a time, and only those that must make nothing flap. In
/// some of these the replicas are servers, and a server is partitioned as a whole.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::agents
