#include "muster/os/metrics_clock.hpp"

#include <fstream>
#include <string>

#include "muster/os/clock.hpp"

namespace muster::os {

#ifdef __x86_64__
namespace {

struct processor_time_source {
  [[nodiscard]] static std::uint64_t cycles() noexcept { return __builtin_ia32_rdtsc(); }
  [[nodiscard]] static instant now() noexcept { return os::now(); }
};

thread_local constinit extrapolated_clock<processor_time_source> this_threads_clock;

/// True if Linux uses the CPU's cycle counter as its clock source. It does not if the counter changes its rate, or
/// stops while the CPU sleeps.
bool is_cycle_counter_reliable() {
  std::string source;
  std::ifstream{"/sys/devices/system/clocksource/clocksource0/current_clocksource"} >> source;
  return source == "tsc" || source == "kvm-clock";
}

}  // namespace
#endif

std::function<instant()> metrics_clock() {
#ifdef __x86_64__
  if (is_cycle_counter_reliable()) return [] { return this_threads_clock.now({}); };
#endif
  return os::now;
}

}  // namespace muster::os
