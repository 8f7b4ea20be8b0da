#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "muster/base/instant.hpp"

namespace muster::os {

/// Detects whether a pool's turns follow each other faster than a sleeping thread could wake up.
class turn_pace {
 public:
  /// The minimum number of turns for a measurement.
  static constexpr std::uint64_t turns_min = 16;
  /// Turns count as rapid if each busy thread starts them at most this far apart on average. This is about the time
  /// that a thread needs to wake up.
  static constexpr duration rapid_turn_max{std::chrono::microseconds{10}};

  /// Returns whether the turns since the last measurement were rapid (see `rapid_turn_max`), or false if there were
  /// fewer than `turns_min`. `turns_started` counts all turns so far. `busy_threads` is the number of threads that ran
  /// them.
  [[nodiscard]] bool judge_rapid(std::uint64_t turns_started, std::size_t busy_threads, instant now) noexcept {
    const std::uint64_t turns = turns_started - turns_judged_;
    if (turns < turns_min) return false;
    const auto turns_per_thread = static_cast<duration::rep>(turns / std::max<std::size_t>(busy_threads, 1));
    const bool is_rapid = now - judged_at_ <= turns_per_thread * rapid_turn_max;
    turns_judged_ = turns_started;
    judged_at_ = now;
    return is_rapid;
  }

 private:
  std::uint64_t turns_judged_{0};
  instant judged_at_{};
};

}  // namespace muster::os
