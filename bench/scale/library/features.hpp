#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "bench/scale/library/meter.hpp"

namespace muster::bench::scale {

/// A group of rows that share one set-up. Its function runs in a process of its own, which ends without a clean-up.
struct feature {
  std::string_view name;
  std::size_t usual_size;    ///< N
  std::string_view counted;  ///< what N counts
  void (*measure)(const meter& rows, std::size_t size);
};

// Each of these is defined in the file of its name.
[[nodiscard]] std::vector<feature> key_features();
[[nodiscard]] std::vector<feature> routing_features();
[[nodiscard]] std::vector<feature> actor_features();
[[nodiscard]] std::vector<feature> waiting_features();
[[nodiscard]] std::vector<feature> stop_features();
[[nodiscard]] std::vector<feature> remote_features();
[[nodiscard]] std::vector<feature> placement_features();
[[nodiscard]] std::vector<feature> codec_features();

}  // namespace muster::bench::scale
