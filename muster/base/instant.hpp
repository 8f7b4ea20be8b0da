#pragma once

#include <chrono>

namespace muster {

using duration = std::chrono::nanoseconds;

/// The clock type for *cores*, the objects that hold Muster's logic and do no I/O. It has no `now()`, so a core can get
/// the time only as an argument.
struct core_clock {
  using duration = muster::duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<core_clock>;
  static constexpr bool is_steady = true;
};

/// A point in steady time, with an arbitrary origin. It comes from the system's steady clock, or from the virtual clock
/// of a simulation.
using instant = core_clock::time_point;

inline constexpr instant instant_never = instant::max();

}  // namespace muster
