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
/// The number of counters is fixed, which bounds memory however many groups are added and removed. The hash of a
/// group's name selects a few counters, and the group claims a free one of these at its first request. If none is free,
/// it shares one with another group. Its requests are then spread over its members only roughly evenly.
class round_robin_counters {
 public:
  static constexpr std::size_t capacity = 4096;

  round_robin_counters();

  /// Takes a turn. Returns the number of turns that the group has taken before.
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
