#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/base/task.hpp"

namespace muster::receptionist {

/// Deferred reclamation for one writer and many readers, in which no thread ever waits. A replaced object is kept until
/// no reader can still be using it.
///
/// A reader increments one counter, and decrements it when it has finished. After the writer has retired an object, it
/// must see each counter at zero once before it frees the object. The counters form a table with two columns. All new
/// readers use the same column, so the counters of the other column eventually fall to zero. The writer then switches
/// new readers to that other column. This follows McKenney's "Sleepable RCU" (LWN, 2006), except that the writer polls
/// instead of waiting.
class rcu_domain {
  /// One row of the table of reader counters. Threads are spread over the rows to reduce contention.
  struct alignas(64) stripe {
    std::array<std::atomic<std::uint64_t>, 2> readers{};
  };

 public:
  rcu_domain() = default;
  rcu_domain(const rcu_domain&) = delete;
  rcu_domain& operator=(const rcu_domain&) = delete;
  ~rcu_domain() = default;

  /// A short read section: objects found during its lifetime stay valid. Load the atomic pointers to these objects with
  /// sequential consistency, so that a new reader cannot find an object that is already retired.
  class read_guard {
   public:
    explicit read_guard(rcu_domain& domain) noexcept
        : counter_{domain.stripes_[stripe_of_this_thread()]
                       .readers[domain.current_column_.load(std::memory_order_relaxed) & 1U]} {
      counter_.fetch_add(1, std::memory_order_seq_cst);
    }
    read_guard(const read_guard&) = delete;
    read_guard& operator=(const read_guard&) = delete;
    ~read_guard() { counter_.fetch_sub(1, std::memory_order_release); }

   private:
    std::atomic<std::uint64_t>& counter_;
  };

  /// Writer only. Runs `release` after all current readers have finished. The object that `release` frees must already
  /// be unreachable for new readers.
  void retire(task release) { retired_.push_back(std::move(release)); }
  /// Writer only. Frees the objects that are safe to free. The check is cheap enough to run after each change.
  void reclaim();
  [[nodiscard]] std::size_t retired_count() const noexcept { return retired_.size() + draining_.size(); }

 private:
  static constexpr std::size_t stripe_count = 16;

  [[nodiscard]] static std::size_t stripe_of_this_thread() noexcept {
    // The address of a thread-local variable serves as a cheap thread id.
    static thread_local const char marker{0};
    return (reinterpret_cast<std::uintptr_t>(&marker) * 0x9e3779b97f4a7c15U) >> 60U;  // hashed to 4 bits
  }
  [[nodiscard]] bool is_empty(std::size_t column) const noexcept;

  std::array<stripe, stripe_count> stripes_{};
  std::atomic<std::size_t> current_column_{0};
  // Only the writer accesses the members below.
  std::vector<task> retired_;
  std::vector<task> draining_;  ///< the `release` tasks to run once every reader counter has been seen at zero
  std::array<bool, 2> seen_empty_{};
};

}  // namespace muster::receptionist
