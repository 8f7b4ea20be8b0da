#include "bench/receptionist/core_distance.hpp"

#include <sched.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muster::bench {
namespace {

std::vector<std::size_t> usable_cpus() {
  cpu_set_t allowed{};
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  std::vector<std::size_t> cpus;
  for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (CPU_ISSET(cpu, &allowed)) cpus.push_back(cpu);
  }
  return cpus;
}

void pin_this_thread(std::size_t cpu) {
  cpu_set_t only{};
  CPU_SET(cpu, &only);
  ::sched_setaffinity(0, sizeof only, &only);
}

/// Two threads take turns to increment one counter, so each increment moves its cache line to the other core.
class line_exchange {
 public:
  /// Plays the even turns (`first_turn` is 0) or the odd ones (1) until the deadline. Returns the nanoseconds for a
  /// move in each batch of turns, so that a median can ignore the batches in which a thread was preempted.
  std::vector<double> play(std::uint64_t first_turn) {
    constexpr std::uint64_t batch_turns = 1'000;
    constexpr std::size_t batches = 25;
    std::vector<double> move_ns;
    for (std::uint64_t turn = first_turn; move_ns.size() < batches;) {
      const auto start_time = std::chrono::steady_clock::now();
      for (const auto end = turn + batch_turns; turn < end; turn += 2) {
        if (!await_turn(turn)) return move_ns;
        turn_.store(turn + 1, std::memory_order_release);
      }
      const std::chrono::duration<double, std::nano> elapsed = std::chrono::steady_clock::now() - start_time;
      move_ns.push_back(elapsed.count() / batch_turns);
    }
    return move_ns;
  }

 private:
  /// Returns false at the deadline. It reads the clock only in a long wait, because a read takes as long as a move.
  [[nodiscard]] bool await_turn(std::uint64_t turn) const {
    for (std::uint64_t spins = 1; turn_.load(std::memory_order_acquire) != turn; ++spins) {
      if (spins % 65'536 == 0 && std::chrono::steady_clock::now() > deadline_) return false;
    }
    return true;
  }

  const std::chrono::steady_clock::time_point deadline_{std::chrono::steady_clock::now() +
                                                        std::chrono::milliseconds{200}};
  alignas(128) std::atomic<std::uint64_t> turn_{0};
};

std::optional<double> line_transfer_ns() {
  const auto cpus = usable_cpus();
  if (cpus.size() < 2) return std::nullopt;
  line_exchange exchange;
  std::vector<double> move_ns;
  {
    // The calling thread does not play, because the processes that it starts would inherit its affinity.
    const std::jthread even{[&] {
      pin_this_thread(cpus[0]);
      move_ns = exchange.play(/*first_turn=*/0);
    }};
    const std::jthread odd{[&] {
      pin_this_thread(cpus[1]);
      exchange.play(/*first_turn=*/1);
    }};
  }
  return move_ns.empty() ? std::nullopt : std::optional{median(std::move(move_ns))};
}

}  // namespace

void core_distance::sample() { samples_ns_.push_back(line_transfer_ns()); }

row core_distance::as_row(std::string measurement, const std::string& subject, int rounds) const {
  row line{
      .measurement = std::move(measurement), .label = subject + ": a cache line moves between two cores", .unit = "ns"};
  const std::size_t per_round = samples_ns_.size() / static_cast<std::size_t>(rounds);
  std::vector<std::string> ranges;
  for (std::size_t first = 0; first < samples_ns_.size(); first += per_round) {
    std::vector<double> round_ns;
    for (std::size_t n = first; n < first + per_round; ++n) {
      if (samples_ns_.at(n)) round_ns.push_back(*samples_ns_[n]);
    }
    if (round_ns.empty()) {
      ranges.emplace_back("unknown");
      continue;
    }
    line.muster.push_back(median(round_ns));
    ranges.push_back(fmt::format("{:.0f} to {:.0f}", std::ranges::min(round_ns), std::ranges::max(round_ns)));
  }
  line.remark = fmt::format("by round: {}", fmt::join(ranges, ", "));
  return line;
}

}  // namespace muster::bench
