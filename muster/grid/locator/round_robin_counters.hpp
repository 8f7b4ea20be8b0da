#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace muster::grid::locator {

/// The member that round robin has chosen last in a replica group.
struct alignas(std::uint64_t) round_robin_turn {
  std::uint32_t member{0};     ///< a hash of the chosen member's adapter id
  std::uint16_t position{0};   ///< the member's index in `replica_group::in_id_order` at that time; only a hint
  std::uint16_t successor{0};  ///< the low 16 bits of the next member's hash
};

/// Remembers the member that was chosen last in each replica group that has round-robin balancing. Lock-free; any
/// thread may use it.
///
/// The entries form a hash table of fixed size, so memory stays bounded even if many groups come and go. At its first
/// request, a group probes a few slots and claims the first free one.
class round_robin_counters {
 public:
  static constexpr std::size_t capacity = 4096;

  round_robin_counters();

  /// Returns the group's last choice, claiming a slot for the group if necessary. Returns null if other groups hold all
  /// the slots that this group probes, even if the table has free slots elsewhere.
  [[nodiscard]] std::atomic<round_robin_turn>* last_turn_of(std::string_view group) noexcept;

 private:
  static constexpr std::size_t probes_max = 16;

  struct slot {
    std::atomic<std::uint64_t> group{0};  // the hash of the group's name; 0 = free
    std::atomic<round_robin_turn> last_turn{};
  };

  std::unique_ptr<std::array<slot, capacity>> slots_;
};

}  // namespace muster::grid::locator
