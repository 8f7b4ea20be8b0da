#pragma once

#include <string>
#include <vector>

#include "bench/receptionist/core_distance.hpp"
#include "bench/receptionist/sides.hpp"
#include "bench/workloads/catalog.hpp"

namespace muster::bench {

/// The figures of one library with one setting. Each vector has one element for each round.
struct workload_series {
  std::string name{};  ///< for another library: its version and setting, such as "CAF 1.1.0, sharing"
  std::vector<double> messages_per_second{};
  std::vector<double> peak_mib{};
};

/// All that is measured for one workload. The libraries have two threads, except in `one_thread`.
struct workload_samples {
  workload_series plain;
  workload_series one_thread;
  workload_series registered;
  /// The faster setting of each library in `receptionist_context::libraries`, in the same order.
  std::vector<workload_series> peers;
  /// From further runs with plain actors, which are not timed; see bench/workloads/lock_counter.hpp.
  std::vector<double> locks_per_message;
  std::vector<double> hottest_shared_locks_per_message;
  std::vector<double> moved_locks_percent;
  core_distance cores;
};

/// Runs the workload in interleaved rounds, with a new process for each run. Throws if a run fails.
[[nodiscard]] workload_samples sample_workload(receptionist_context& env, const workloads::workload& entry);

}  // namespace muster::bench
