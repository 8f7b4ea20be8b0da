#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "muster/actor/kernel/thread_counters.hpp"

namespace muster::actor_kernel {

/// The kernel's tables have this many shards. The remainder of an actor's or an ask's number selects its shard.
inline constexpr std::size_t kernel_shard_count = 32;

/// Hands out the numbers that identify the actors, asks and timers of one actor system. Thread-safe.
class number_source {
 public:
  /// If `is_parallel` is false, the numbers do not depend on the calling thread, so a test can be repeated.
  explicit number_source(bool is_parallel) noexcept : is_parallel_{is_parallel} {}

  /// Returns `this_thread_slot` in a parallel system, and otherwise `thread_slots_max`.
  [[nodiscard]] std::size_t own_slot() const noexcept { return is_parallel_ ? this_thread_slot() : thread_slots_max; }
  /// Returns the first of `count` consecutive numbers, which are higher than all earlier ones.
  [[nodiscard]] std::uint64_t next(std::uint64_t count = 1) noexcept {
    return last_.fetch_add(count, std::memory_order_relaxed) + 1;
  }
  /// Like `next`, but the number selects this shard, modulo `kernel_shard_count`.
  [[nodiscard]] std::uint64_t next_in_shard(std::size_t shard, std::uint64_t count = 1) noexcept {
    const std::uint64_t first = next(count * kernel_shard_count);
    return first + (shard - first) % kernel_shard_count;
  }
  /// Returns a number that selects this thread's own shard, from a range that the thread has reserved. So threads share
  /// neither the counter nor a shard. Returns 0 if the system is not parallel, or if the thread has no slot.
  [[nodiscard]] std::uint64_t next_of_this_thread() noexcept {
    constexpr std::uint64_t range_length = 256;
    const std::size_t slot = own_slot();
    if (slot == thread_slots_max) return 0;
    range& own = ranges_[slot];
    if (own.left == 0) own = {next_in_shard(slot, range_length), range_length};
    --own.left;
    return std::exchange(own.next, own.next + kernel_shard_count);
  }

 private:
  struct alignas(cache_line_bytes) range {
    std::uint64_t next{0};
    std::uint64_t left{0};
  };

  const bool is_parallel_;
  std::array<range, thread_slots_max> ranges_{};
  std::atomic<std::uint64_t> last_{0};
};

}  // namespace muster::actor_kernel
