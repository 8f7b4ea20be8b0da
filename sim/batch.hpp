#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/outcome.hpp"

namespace muster::sim {

struct batch_options {
  std::uint64_t first{1};       ///< the first seed
  std::uint64_t seeds{10'000};  ///< how many seeds to run
  unsigned jobs{1};
  std::size_t failures_max{1};  ///< stop after this many failures
  bool shows_progress{false};   ///< prints progress to stderr
  std::function<run_outcome(std::uint64_t seed)> run;
};

struct batch_failure {
  std::uint64_t seed{0};
  std::string violation;
};

struct batch_outcome {
  std::uint64_t seeds_run{0};
  std::uint64_t events{0};
  std::uint64_t work_done{0};   ///< useful work, such as requests answered, summed over all seeds
  std::uint64_t trace_hash{0};  ///< the sum over all seeds; equal for two builds that behave the same
  double virtual_seconds{0};
  double cpu_seconds_max{0};  ///< the CPU time of the slowest seed
  std::uint64_t slowest_seed{0};
  std::vector<batch_failure> failures;                ///< sorted by seed
  std::map<std::string_view, std::uint64_t> waivers;  ///< the number of seeds with each `run_outcome::waiver`
};

/// Runs a simulation once per seed, in `jobs` child processes. If a child crashes, the seed that it was
/// running counts as a failure, and a new child continues unless the batch has reached `failures_max`.
[[nodiscard]] batch_outcome run_batch(const batch_options& options);

}  // namespace muster::sim
