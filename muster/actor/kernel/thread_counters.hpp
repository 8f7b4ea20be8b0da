#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <new>

namespace muster::actor_kernel {

inline constexpr std::size_t cache_line_bytes = 64;
inline constexpr std::size_t thread_slots_max = 64;

/// A number below `thread_slots_max` that no other living thread has. Returns `thread_slots_max` if all were taken at
/// this thread's first call, or if the thread is exiting.
[[nodiscard]] std::size_t this_thread_slot() noexcept;

/// An array of exact counters that many threads increase often, and that is read rarely. Each thread writes to a shard
/// of its own, so it needs no atomic addition and shares no cache line. Thread-safe.
template <std::size_t Size>
class thread_counters {
  struct alignas(cache_line_bytes) shard {
    std::array<std::atomic<std::uint64_t>, Size> values{};
  };

 public:
  /// Only the thread that has called `local` may use it.
  class writer {
   public:
    void add(std::size_t index, std::uint64_t amount = 1) const noexcept {
      std::atomic<std::uint64_t>& value = shard_.values[index];
      if (is_shared_) {
        value.fetch_add(amount, std::memory_order_relaxed);
      } else {
        value.store(value.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
      }
    }

   private:
    friend class thread_counters;
    writer(shard& target, bool is_shared) noexcept : shard_{target}, is_shared_{is_shared} {}

    shard& shard_;
    const bool is_shared_;
  };

  thread_counters() = default;
  thread_counters(const thread_counters&) = delete;
  thread_counters& operator=(const thread_counters&) = delete;
  ~thread_counters() {
    for (const auto& own : by_slot_) delete own.load(std::memory_order_acquire);
  }

  [[nodiscard]] writer local() noexcept {
    const std::size_t slot = this_thread_slot();
    shard* const own = slot < thread_slots_max ? shard_of(slot) : nullptr;
    return {own != nullptr ? *own : shared_, /*is_shared=*/own == nullptr};
  }

  [[nodiscard]] std::uint64_t total(std::size_t index) const noexcept {
    std::uint64_t sum = shared_.values[index].load(std::memory_order_relaxed);
    for (const auto& entry : by_slot_) {
      const shard* const own = entry.load(std::memory_order_acquire);
      if (own != nullptr) sum += own->values[index].load(std::memory_order_relaxed);
    }
    return sum;
  }

 private:
  /// Null if there is no memory.
  [[nodiscard]] shard* shard_of(std::size_t slot) noexcept {
    shard* own = by_slot_[slot].load(std::memory_order_relaxed);
    if (own == nullptr) [[unlikely]] {
      own = new (std::nothrow) shard;
      by_slot_[slot].store(own, std::memory_order_release);
    }
    return own;
  }

  std::array<std::atomic<shard*>, thread_slots_max> by_slot_{};  // owned; a slot's next thread continues its shard
  shard shared_;                                                 // for the threads that have no slot
};

}  // namespace muster::actor_kernel
