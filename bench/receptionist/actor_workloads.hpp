#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace muster::bench {

/// Compares local actor messages with a baseline: posting a function to a Boost.Asio strand on a pool of the same size.
struct actor_workload {
  std::string_view label;
  std::string_view unit;
  double (*actor_rate)(std::size_t threads);
  double (*baseline_rate)(std::size_t threads);
};

[[nodiscard]] const std::vector<actor_workload>& all_actor_workloads();

}  // namespace muster::bench
