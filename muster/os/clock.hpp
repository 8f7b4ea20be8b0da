#pragma once

#include <chrono>
#include <cstdint>

#include "muster/base/instant.hpp"

namespace muster::os {

/// Returns the current time of the steady clock. Thread-safe.
[[nodiscard]] inline instant now() noexcept {
  return instant{std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch())};
}

/// Converts an `instant` to a steady clock time point, for the standard library's wait functions. `instant_never`
/// becomes the largest time point.
[[nodiscard]] inline std::chrono::steady_clock::time_point to_steady(instant deadline) noexcept {
  return std::chrono::steady_clock::time_point{
      std::chrono::duration_cast<std::chrono::steady_clock::duration>(deadline.time_since_epoch())};
}

/// Wall-clock milliseconds since 1970. Use it for timestamps, never for a timeout.
[[nodiscard]] inline std::int64_t wall_clock_ms() noexcept {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

}  // namespace muster::os
