#pragma once

#include <cstdint>

namespace muster::bench {

/// What the operating system has counted for the open TCP connections of this process, without TCP's own headers and
/// acknowledgements.
struct tcp_counters {
  std::int64_t bytes{0};     ///< sent and received
  std::int64_t segments{0};  ///< sent and received
};

[[nodiscard]] tcp_counters read_tcp_counters();

}  // namespace muster::bench
