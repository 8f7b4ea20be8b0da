#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::grid::daemon::metrics {

/// A counter that only rises. To reduce contention, threads add to different shards, each in its own cache line. This
/// makes `add` cheap enough to call for every request. `value` sums the shards.
class counter {
 public:
  void add(std::uint64_t amount = 1) noexcept {
    shards_[shard_of_this_thread()].count.fetch_add(amount, std::memory_order_relaxed);
  }

  [[nodiscard]] std::uint64_t value() const noexcept;

 private:
  static constexpr std::size_t shard_count = 8;
  struct alignas(64) shard {
    std::atomic<std::uint64_t> count{0};
  };

  [[nodiscard]] static std::size_t shard_of_this_thread() noexcept {
    thread_local const std::size_t shard_index = next_shard();
    return shard_index;
  }
  static std::size_t next_shard() noexcept;

  std::array<shard, shard_count> shards_;
};

/// A value that rises and falls. Any thread may set it.
class gauge {
 public:
  void set(std::int64_t level) noexcept { level_.store(level, std::memory_order_relaxed); }
  /// Sets an unsigned value, such as a size or a sequence number. A value above the range of std::int64_t is clamped.
  void set_count(std::uint64_t level) noexcept;

  [[nodiscard]] std::int64_t value() const noexcept { return level_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> level_{0};
};

/// Counts observed values in fixed buckets. Unlike `counter`, it is not sharded. Use it for up to tens of thousands of
/// events per second, such as commits, but not for every locate request.
class histogram {
 public:
  /// `bounds` are the upper bounds of the buckets, in ascending order. One more bucket counts all values above the last
  /// bound.
  explicit histogram(std::vector<std::uint64_t> bounds);

  void observe(std::uint64_t amount) noexcept;
  /// Observes a duration in nanoseconds. Negative durations count as zero.
  void observe(duration elapsed) noexcept;

  struct snapshot {
    std::vector<std::uint64_t> bounds;
    std::vector<std::uint64_t> cumulative;  ///< the count of values up to each bound, then the total count
    std::uint64_t sum{};
  };
  [[nodiscard]] snapshot read() const;

 private:
  std::vector<std::uint64_t> bounds_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<std::uint64_t> sum_{0};
};

}  // namespace muster::grid::daemon::metrics
