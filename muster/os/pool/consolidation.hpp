#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::os {

/// Decides when a pool should *consolidate* its turns on one worker, because several are slower than one. That happens
/// if actors on different cores exchange messages whose handlers take less time than the cache misses. How long those
/// take depends on the machine, so this class compares the measured throughput of the pool with that of one worker
/// alone. It has no clock, and is not thread-safe.
class consolidation {
 public:
  /// A busy worker reports a sample about this often.
  static constexpr duration sample_interval{std::chrono::microseconds{500}};
  /// The pool counts as slower than one worker after this many such samples in a row. Right after a theft it is always
  /// slower, because the thief's caches are cold.
  static constexpr int slower_samples_max = 6;
  /// How long the pool consolidates if it was slower than one worker. Then it tries several workers again. Each attempt
  /// leaves cold caches behind, so the time doubles while the attempts fail at once.
  static constexpr duration hold_time_min{std::chrono::milliseconds{40}};
  static constexpr duration hold_time_max{std::chrono::milliseconds{320}};
  /// How long the pool consolidates only to measure one worker alone.
  static constexpr duration probe_time{std::chrono::milliseconds{4}};
  /// That measurement is repeated after this time for each busy worker, so it costs a large pool no larger share.
  static constexpr duration probe_interval{std::chrono::milliseconds{250}};
  /// A worker that takes longer than this for each step has handlers that are worth any cache miss.
  static constexpr duration step_time_max{std::chrono::microseconds{2}};

  /// A *step* is the start of a turn or of a message.
  struct sample {
    instant time{};
    std::uint64_t own_steps{0};  ///< all that the reporting worker has ever made
    std::uint64_t all_steps{0};  ///< the same for the whole pool
  };

  explicit consolidation(std::size_t workers) : histories_(workers) {}

  /// Returns the worker to which the reporting worker should pass its queue, if there is one.
  [[nodiscard]] std::optional<std::size_t> handle_sample(std::size_t worker, const sample& latest) noexcept;
  /// The pool consolidates until this time.
  [[nodiscard]] instant end() const noexcept { return end_; }

 private:
  struct history {
    sample last{};
    // What the interval before `last` has shown.
    double rate{0};  // that of the whole pool
    bool was_alone{false};
    int slower_in_a_row{0};
  };

  std::vector<history> histories_;
  double rate_alone_{0};  // steps for each unit of time, as the latest consolidation has shown; or 0
  instant next_probe_{instant::min()};
  instant end_{instant::min()};
  duration hold_time_{0};
  std::size_t target_{0};
};

}  // namespace muster::os
