#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bench/report.hpp"

namespace muster::bench {

/// Records how far apart two cores are during a measurement, as the time that a cache line takes to move between the
/// first two CPUs that this process may use. bench/workloads/README.md explains why that time changes.
class core_distance {
 public:
  /// Takes one sample, which keeps both CPUs busy for a few milliseconds. Call it before each run, and equally often in
  /// each round. The sample is missing if the process has only one CPU, or if other programs occupy the two.
  void sample();

  /// Returns a row with the median of each round. Its remark lists the range of each round.
  [[nodiscard]] row as_row(std::string measurement, const std::string& subject, int rounds) const;

 private:
  std::vector<std::optional<double>> samples_ns_;
};

}  // namespace muster::bench
