#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bench/processes.hpp"

namespace muster::bench {

/// Starts one asynchronous call. `number` is the call's sequence number. A load has several *lanes*, each of which
/// makes one call at a time; `lane` says which one makes this call. When the call ends, exactly one of the two
/// callbacks must run.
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
  std::chrono::milliseconds length{1000};  // of the measured period, which follows the warm-up
};

/// Keeps `settings.in_flight` calls pending: each answer starts the next call. The calls are numbered from
/// `next_number`, and on return `next_number` is the first unused number. Throws if a hundred calls fail.
[[nodiscard]] load_result run_timed_load(const timed_load& settings, std::uint64_t& next_number,
                                         const start_call& start);

/// Makes the calls numbered 0 to `count` - 1, `in_flight` at a time. Throws if any of them fails.
void run_all(std::uint64_t count, std::size_t in_flight, const start_call& start);

}  // namespace muster::bench
