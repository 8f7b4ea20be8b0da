#pragma once

#include <unistd.h>

#include <chrono>

namespace muster::tests {

/// Checks a condition repeatedly until it holds or the time is up. Use it for changes that real threads and processes
/// make without a notification. The default time limit is long, because only a failing test waits that long.
template <typename Condition>
[[nodiscard]] bool eventually(const Condition& condition,
                              std::chrono::milliseconds timeout = std::chrono::seconds{30}) {
  using clock = std::chrono::steady_clock;
  for (const auto deadline = clock::now() + timeout; clock::now() < deadline;) {
    if (condition()) return true;
    ::usleep(500);  // tidy: allow, because there is no notification to wait for
  }
  return condition();
}

}  // namespace muster::tests
