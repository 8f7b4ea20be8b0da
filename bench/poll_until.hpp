#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <thread>

namespace muster::bench {

/// Checks `condition` at each `interval` until it holds. Throws after one minute.
inline void poll_until(const std::function<bool()>& condition,
                       std::chrono::microseconds interval = std::chrono::microseconds{100}) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error{"gave up waiting after one minute"};
    // tidy: allow, because this is the pause between two checks of a condition.
    std::this_thread::sleep_for(interval);
  }
}

}  // namespace muster::bench
