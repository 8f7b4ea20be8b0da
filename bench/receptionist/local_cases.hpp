#pragma once

// The cases within one process that are written once for all actor libraries. The workloads that measure throughput are
// in bench/workloads. A `Library` has:
//
//     ref                      the handle of an actor that takes numbers
//     tell(ref, number)        a static function that sends from an actor or a thread
//     spawn(handler)           starts an actor that calls `handler(number)`
//     spawn_service(handler)   the same for an actor that a real program would register
//
// The actors keep running, so each sample needs a new process.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "bench/receptionist/countdown.hpp"
#include "bench/workloads/rules.hpp"

namespace muster::bench {

/// Returns the nanoseconds from the call of `begin` until the countdown ends.
template <typename Begin>
[[nodiscard]] std::int64_t time_until(const countdown& done, const Begin& begin) {
  const auto start_time = std::chrono::steady_clock::now();
  begin();
  done.wait();
  return std::chrono::nanoseconds{std::chrono::steady_clock::now() - start_time}.count();
}

/// An actor makes 300 round trips, so that a scheduler may expect short turns. Then it sends a message to an idle
/// actor, and computes for about 10 ms. Returns the median nanoseconds until that message is handled.
template <typename Library>
[[nodiscard]] std::int64_t latency_beside_busy_sender(Library& library, std::uint64_t sample_count) {
  struct samples {
    typename Library::ref sender{};
    countdown done{};
    std::chrono::steady_clock::time_point sent_at{};
    std::vector<std::chrono::nanoseconds> delays{};
  };
  const auto shared = std::make_shared<samples>();
  const auto partner = library.spawn([shared](std::uint64_t left) { Library::tell(shared->sender, left - 1); });
  const auto receiver = library.spawn_service([shared](std::uint64_t) {
    shared->delays.push_back(std::chrono::steady_clock::now() - shared->sent_at);
    countdown{shared->done}.count();  // a copy, because the next sample replaces it
  });
  shared->sender = library.spawn([=](std::uint64_t left) {
    if (left != 0) return Library::tell(partner, left);
    shared->sent_at = std::chrono::steady_clock::now();
    Library::tell(receiver, 0);
    workloads::compute(100 * workloads::parallel_job_steps);
    countdown{shared->done}.count();
  });
  while (shared->delays.size() < sample_count) {
    // tidy: allow, because the pause is part of the workload: it is longer than any library's idle threads spin.
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
    shared->done = countdown{2};
    Library::tell(shared->sender, 300);
    shared->done.wait();
  }
  std::ranges::sort(shared->delays);
  return shared->delays.at(sample_count / 2).count();
}

}  // namespace muster::bench
