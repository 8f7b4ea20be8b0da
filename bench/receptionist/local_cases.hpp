#pragma once

// The cases within one process that are written once for all actor libraries. A `Library` has:
//
//     ref                      the handle of an actor that takes numbers
//     tell(ref, number)        a static function that sends from an actor or a thread
//     spawn(handler)           starts an actor that calls `handler(number)`
//     spawn_service(handler)   the same for an actor that a real program would register
//
// The actors keep running, so each sample needs a new process.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "bench/receptionist/countdown.hpp"

namespace muster::bench {

/// Returns the nanoseconds from the call of `begin` until the countdown ends.
template <typename Begin>
[[nodiscard]] std::int64_t time_until(const countdown& done, const Begin& begin) {
  const auto start_time = std::chrono::steady_clock::now();
  begin();
  done.wait();
  return std::chrono::nanoseconds{std::chrono::steady_clock::now() - start_time}.count();
}

/// A fixed amount of work, of about 100 microseconds. Waiting for the clock instead would make two threads on one core
/// look parallel.
[[gnu::noinline]] inline void compute_job() {
  std::uint64_t value = 1;
  for (int step = 0; step < 40'000; ++step) {
    value = value * value * value + 3;
    asm volatile("" : "+r"(value));
  }
}

/// Returns the nanoseconds until one actor has received `count` messages from 100 others.
template <typename Library>
[[nodiscard]] std::int64_t time_many_to_one(Library& library, std::uint64_t count) {
  constexpr std::uint64_t sender_count = 100;
  const countdown done;
  const auto sink = library.spawn_service([done, remaining = count](std::uint64_t) mutable {
    if (--remaining == 0) done.count();
  });
  const auto send_share = [sink](std::uint64_t share) {
    for (std::uint64_t number = 0; number < share; ++number) Library::tell(sink, number);
  };
  return time_until(done, [&] {
    for (std::uint64_t i = 0; i < sender_count; ++i)
      Library::tell(library.spawn(send_share), (count + i) / sender_count);
  });
}

/// In each round, a dispatcher gives one job to each of eight workers and waits for all replies. Returns how many times
/// faster that is than a plain loop, in thousandths.
template <typename Library>
[[nodiscard]] std::int64_t parallel_speed_up(Library& library, std::uint64_t rounds) {
  constexpr std::uint64_t worker_count = 8;
  const countdown done;
  const auto workers = std::make_shared<std::vector<typename Library::ref>>();
  const auto dispatcher = library.spawn([=, replies = std::uint64_t{0}](std::uint64_t) mutable {
    if (replies == rounds * worker_count) return done.count();
    if (replies++ % worker_count != 0) return;
    for (const auto& worker : *workers) Library::tell(worker, 0);
  });
  while (workers->size() < worker_count) {
    workers->push_back(library.spawn_service([dispatcher](std::uint64_t number) {
      compute_job();
      Library::tell(dispatcher, number);
    }));
  }
  const auto start_time = std::chrono::steady_clock::now();
  for (std::uint64_t job = 0; job < rounds * worker_count; ++job) compute_job();
  const std::chrono::nanoseconds serial_time = std::chrono::steady_clock::now() - start_time;
  return 1000 * serial_time.count() / time_until(done, [&] { Library::tell(dispatcher, 0); });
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
    for (int job = 0; job < 100; ++job) compute_job();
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
