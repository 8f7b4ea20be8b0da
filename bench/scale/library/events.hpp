#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <semaphore>

#include "bench/poll_until.hpp"

namespace muster::bench::scale {

/// Lets the main thread sleep until actors have done a number of things, such as handling a message. Unlike a
/// `countdown`, it can be used again, and need not travel with the messages.
class event_counter {
 public:
  /// Any thread may call it. An event outside of `await` has no effect.
  void count() {
    if (--missing_ == 0) complete_.release();
  }
  /// Runs `cause`, and returns once `expected` events have been counted. `expected` must be above 0.
  void await(std::size_t expected, const std::function<void()>& cause) {
    missing_ = static_cast<std::ptrdiff_t>(expected);
    cause();
    complete_.acquire();
  }

 private:
  std::atomic<std::ptrdiff_t> missing_{0};
  std::binary_semaphore complete_{0};
};

inline event_counter events;

/// Calls `send` with each number below `count`, and waits for one event from each call. It also waits after each burst
/// of calls, so that no queue between two nodes overflows.
inline void in_bursts(std::size_t count, const std::function<void(std::size_t)>& send) {
  constexpr std::size_t burst_size = 1000;
  for (std::size_t first = 0; first < count; first += burst_size) {
    const std::size_t end = std::min(count, first + burst_size);
    events.await(end - first, [&] {
      for (std::size_t number = first; number < end; ++number) send(number);
    });
  }
}

/// Waits for a state that no event announces. It checks so seldom that the checks add little to a row's CPU time.
inline void await_state(const std::function<bool()>& condition) { poll_until(condition, std::chrono::milliseconds{1}); }

}  // namespace muster::bench::scale
