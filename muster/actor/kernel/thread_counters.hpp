#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <new>

namespace muster::actor_kernel {

inline constexpr std::size_t cache_line_bytes = 64;
inline constexpr std::size_t thread_slots_max = 64;

/// Returns this thread's *slot*: an index below `thread_slots_max` that no other living thread has. Returns
/// `thread_slots_max` if no slot was free at this thread's first call, or if the thread is exiting.
[[nodiscard]] std::size_t this_thread_slot() noexcept;

inline constexpr std::size_t slot_not_chosen = thread_slots_max + 1;
/// Returns this thread's index from `this_thread_slot` if it already has one, and otherwise `slot_not_chosen`.
[[nodiscard]] std::size_t known_thread_slot() noexcept;

/// An array of exact counters that many threads increase often, and that is read rarely. Each thread writes to a shard
/// of its own, so it needs no atomic addition and shares no cache line. Thread-safe.
template <std::size_t Size>
class thread_counters {
  struct alignas(cache_line_bytes) shard {
    std::array<std::atomic<std::uint64_t>, Size> values{};
  };

 public:
  thread_counters() = default;
  thread_counters(const thread_counters&) = delete;
  thread_counters& operator=(const thread_counters&) = delete;
  ~thread_counters() {
    for (const auto& own : by_slot_) delete own.load(std::memory_order_acquire);
  }

  /// Calls `change(add)`, where `add(index, amount)` increases one counter.
  template <typename Change>
  void update(Change change) noexcept {
    shard* const own = by_slot_[known_thread_slot()].load(std::memory_order_relaxed);
    if (own == nullptr) return update_without_shard(change);
    change([own](std::size_t index, std::uint64_t amount) {
      std::atomic<std::uint64_t>& value = own->values[index];
      value.store(value.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
    });
  }
  void increment(std::size_t index) noexcept {
    update([index](auto add) { add(index, 1); });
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
  /// The slow path for a thread without its own counters: updates the shared counters atomically. Then allocates a
  /// shard for this thread's later updates, if a thread slot and memory are available.
  template <typename Change>
  [[gnu::noinline]] void update_without_shard(Change change) noexcept {
    change([this](std::size_t index, std::uint64_t amount) {
      shared_.values[index].fetch_add(amount, std::memory_order_relaxed);
    });
    const std::size_t slot = this_thread_slot();
    if (slot == thread_slots_max || by_slot_[slot].load(std::memory_order_relaxed) != nullptr) return;
    by_slot_[slot].store(new (std::nothrow) shard, std::memory_order_release);
  }

  /// Each thread's counters, indexed by `this_thread_slot` and owned by this object. A new thread that reuses an index
  /// keeps adding to the same counters. The entries from `thread_slots_max` on stay null.
  std::array<std::atomic<shard*>, slot_not_chosen + 1> by_slot_{};
  shard shared_;
};

}  // namespace muster::actor_kernel
