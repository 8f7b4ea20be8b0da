#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "muster/base/instant.hpp"

namespace muster::os {

/// A fast clock for metrics. It reads the steady clock about once in 100 microseconds. In between, it extrapolates from
/// the CPU's cycle counter, which is three times as fast to read. Its usual error is below a microsecond. It may step
/// back by as much, so it suits measurements but not timeouts. Not thread-safe.
///
/// `Source` has the functions `cycles()` and `now()`.
template <typename Source>
class extrapolated_clock {
 public:
  /// After this many cycles, `now` reads the steady clock again. This bounds the error if the cycle counter jumps. If
  /// that many cycles take longer than `extrapolation_max`, `now` does not extrapolate at all.
  static constexpr std::uint64_t cycles_max = 1U << 18U;
  static constexpr duration extrapolation_max = std::chrono::microseconds{250};

  [[nodiscard]] instant now(const Source& source) noexcept {
    const std::uint64_t cycles = source.cycles();
    const std::uint64_t elapsed = cycles - anchor_cycles_;
    if (elapsed >= cycles_max) return set_anchor(source, cycles);
    if (time_of_cycles_max_ == duration{0}) return source.now();
    return anchor_time_ + time_of_cycles_max_ * static_cast<duration::rep>(elapsed) / duration::rep{cycles_max};
  }

 private:
  [[gnu::noinline]] instant set_anchor(const Source& source, std::uint64_t cycles) noexcept {
    constexpr std::uint64_t reading_cycles_max = 1000;
    const instant time = source.now();
    // Discard this calibration sample if it took too long, for example because the thread was preempted between reading
    // the counter and the clock.
    if (source.cycles() - cycles > reading_cycles_max) return time;
    const double share = static_cast<double>(cycles_max) / static_cast<double>(cycles - anchor_cycles_);
    const auto measured = std::chrono::duration_cast<duration>((time - anchor_time_) * share);
    time_of_cycles_max_ = anchor_cycles_ != 0 && measured <= extrapolation_max ? measured : duration{0};
    anchor_cycles_ = cycles;
    anchor_time_ = time;
    return time;
  }

  std::uint64_t anchor_cycles_{0};
  instant anchor_time_{};
  duration time_of_cycles_max_{0};  // how long `cycles_max` cycles take; 0 while that is unknown
};

/// Returns a thread-safe clock for metrics. On x86-64 it is the fast `extrapolated_clock`, provided that Linux itself
/// uses the cycle counter as its clock source. Otherwise it is `os::now`.
[[nodiscard]] std::function<instant()> metrics_clock();

}  // namespace muster::os
