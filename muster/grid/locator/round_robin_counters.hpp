#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace muster::locator {

/// Counts the locate requests (*turns*) of each replica group that has round-robin balancing. The count decides which
/// member is next. Lock-free; any thread may use it.
///
/// The counters form a hash table of fixed size, so memory stays bounded even if many groups come and go. At its first
/// request, a group probes a few slots and claims the first free one. If none is free, the group shares a counter with
/// another group. Requests may then be spread unevenly over the members.
class round_robin_counters {
 public:
  static constexpr std::size_t capacity = 4096;

  round_robin_counters();

  /// Increments the counter of `group`, and returns its previous value.
  [[nodiscard]] std::uint32_t next(std::string_view group) noexcept;

 private:
  static constexpr std::size_t probes_max = 16;

  struct slot {
    std::atomic<std::uint64_t> group{0};  // the hash of the group's name; 0 = free
    std::atomic<std::uint32_t> turns{0};
  };

  std::unique_ptr<std::array<slot, capacity>> slots_;
};

}  // namespace muster::locator
