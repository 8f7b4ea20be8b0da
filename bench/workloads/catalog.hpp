#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "bench/workloads/rules.hpp"

namespace muster::bench::workloads {

enum class workload_id : std::uint8_t {
  ping_pong,
  ring,
  counting,
  many_to_one,
  fork_throughput,
  parallel_work,
  skynet,
  big,
  bank,
  pipeline,
};

/// The sizes and the expected outcome of a workload. README.md says what the size of each workload counts.
struct workload {
  workload_id id;
  std::string_view name;
  number full_size;   ///< takes a few tenths of a second in a release build
  number small_size;  ///< for tests, which may run under a sanitizer
  number size_step;   ///< a size must be a multiple of this, so that the actors get equal shares
  /// How many messages a run sends, without the few that start and end it.
  number (*messages)(number size);
  /// The value that a correct run passes to `run::finish`.
  number (*checksum)(number size);
};

[[nodiscard]] std::span<const workload> all_workloads();

}  // namespace muster::bench::workloads
