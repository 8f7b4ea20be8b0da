#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <prometheus/metric_family.h>

#include "muster/base/instant.hpp"

namespace muster::grid::daemon::metrics {

struct agent_counts {
  bool is_stale{false};
  duration since_contact{};
  std::array<std::uint64_t, 3> instances{};  ///< the numbers of passing, warning and critical instances
  std::uint64_t disk_bytes{0};
  std::uint64_t disk_free_bytes{0};
};

[[nodiscard]] std::vector<prometheus::MetricFamily> collect(const agent_counts& counts);
[[nodiscard]] std::string to_prometheus_text(const agent_counts& counts);

}  // namespace muster::grid::daemon::metrics
