#pragma once

#include <algorithm>
#include <cstddef>

#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Estimates how long new blocking work would take to finish, from the durations of the latest blocking turns.
/// Executors use it to implement `blocking_delay`. Not thread-safe.
class blocking_estimate {
 public:
  void handle_started(instant now) noexcept { last_start_ = now; }
  void handle_ended(duration length) noexcept {
    samples_ = std::min(samples_ + 1, samples_max);
    mean_length_ += (length - mean_length_) / samples_;
  }

  /// Estimates when a new turn would finish, if `waiting` turns are queued for `threads` busy threads.
  [[nodiscard]] duration delay(std::size_t waiting, std::size_t threads, instant now) const noexcept {
    if (waiting == 0) return duration{0};
    const duration wait = mean_length_ * static_cast<duration::rep>(waiting) / static_cast<duration::rep>(threads);
    // Assume a wait of at least the time since the last turn started, because the mean is not updated while all threads
    // hang.
    return std::max(wait, now - last_start_) + mean_length_;
  }

 private:
  static constexpr int samples_max = 16;

  duration mean_length_{0};
  int samples_{0};
  instant last_start_{};
};

}  // namespace muster::actor_kernel
