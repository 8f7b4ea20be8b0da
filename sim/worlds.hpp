#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string_view>
#include <vector>

#include "sim/outcome.hpp"

namespace muster::sim {

/// The options for running one seed in any world.
struct seed_options {
  std::size_t defect{0};      ///< the deliberate defect to inject, as an index into `world::sabotages`
  bool is_long{false};        ///< inject faults for six times as long as usual
  std::FILE* trace{nullptr};  ///< receives the log of the run; may be null
};

/// A simulation of one part of Muster, such as the replicas of a registry.
struct world {
  std::string_view name;
  std::string_view work_unit;               ///< the unit of `run_outcome::work_done`, in the plural
  std::vector<std::string_view> sabotages;  ///< the defects that a run can inject; the first is "none"
  run_outcome (*run)(std::uint64_t seed, const seed_options& options){nullptr};
};

/// All worlds. sim/README.md describes each of them.
[[nodiscard]] const std::vector<world>& worlds();

}  // namespace muster::sim
