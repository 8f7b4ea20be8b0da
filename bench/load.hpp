#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bench/processes.hpp"

namespace muster::bench {

/// Starts the asynchronous call `number` in `lane`. A lane is a slot that has one call in flight at a time. Exactly one
/// of the two callbacks is called when the call ends.
using start_call = std::function<void(std::size_t lane, std::uint64_t number, std::function<void()> on_success,
                                      std::function<void(std::exception_ptr)> on_failure)>;

struct load_result {
  double per_second = 0;
  std::vector<double> latencies_us;  // of the calls that began and ended within the measured period
  std::uint64_t failures = 0;
  std::string first_failure;
};

struct timed_load {
  std::size_t in_flight = 128;
  std::chrono::milliseconds warm_up{250};
  std::chrono::milliseconds length{1000};
};

/// Runs a closed loop: `in_flight` calls are always pending, and each answer starts the next call. Call numbers count
/// up from `first_number`, which is then set to the first unused number. Throws when a hundred calls have failed.
[[nodiscard]] load_result run_timed_load(const timed_load& settings, std::uint64_t& first_number,
                                         const start_call& start);

/// Makes the calls 0 to `count` - 1, `in_flight` at a time. Throws if any of them fails.
void run_all(std::uint64_t count, std::size_t in_flight, const start_call& start);

}  // namespace muster::bench
