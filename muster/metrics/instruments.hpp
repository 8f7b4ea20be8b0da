#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::metrics {

/// A counter that only rises. It is split into shards, each a cache line that few threads share. `add` is one relaxed
/// addition to a shard, so the locate path can afford to count each request. `value` sums the shards and is meant for
/// scrapes.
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
  void add(std::int64_t amount) noexcept { level_.fetch_add(amount, std::memory_order_relaxed); }
  /// Sets an unsigned value, such as a size or a serial. A value above the range of std::int64_t is clamped.
  void set_count(std::uint64_t level) noexcept;

  [[nodiscard]] std::int64_t value() const noexcept { return level_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> level_{0};
};

/// Counts observations by size in fixed buckets. Meant for events that happen at most tens of thousands of times per
/// second, such as commits. Do not use it for locate requests.
class histogram {
 public:
  /// `bounds` are the upper bounds of the buckets, rising, in the unit of the observations. One more bucket counts all
  /// observations above the last bound.
  explicit histogram(std::vector<std::uint64_t> bounds);

  void observe(std::uint64_t amount) noexcept;
  /// Observes a duration in nanoseconds. Negative durations count as zero.
  void observe(duration elapsed) noexcept;

  struct snapshot {
    std::vector<std::uint64_t> bounds;
    std::vector<std::uint64_t> cumulative;  ///< observations up to each bound, followed by the total count
    std::uint64_t sum{};
  };
  [[nodiscard]] snapshot read() const;

 private:
  std::vector<std::uint64_t> bounds_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<std::uint64_t> sum_{0};
};

}  // namespace muster::metrics
