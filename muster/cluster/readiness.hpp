#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster::cluster {

/// Tracks the conditions that a process must meet before its node is ready. A condition stays met, even after a rejoin.
/// So a later failure of the arbiter does not make all nodes unready together. Thread-safe.
class readiness {
 public:
  enum class need : std::uint8_t { listings, arbiter, program };

  void await(need awaited) noexcept { open_[static_cast<std::size_t>(awaited)] = true; }
  void meet(need met) noexcept { open_[static_cast<std::size_t>(met)] = false; }
  [[nodiscard]] bool awaits(need asked) const noexcept { return open_[static_cast<std::size_t>(asked)]; }

  [[nodiscard]] static constexpr std::string_view phrase_of(need open) noexcept {
    switch (open) {
      case need::listings: return "it does not have the registrations of the other members yet";
      case need::arbiter: return "it has not reached its arbiter yet";
      case need::program: return "its program is still starting";
    }
    return {};
  }
  /// Describes the first unmet condition. Empty if all are met.
  [[nodiscard]] std::string_view blocker() const noexcept {
    for (const need each : {need::listings, need::arbiter, need::program}) {
      if (awaits(each)) return phrase_of(each);
    }
    return {};
  }

 private:
  std::array<std::atomic<bool>, 3> open_{};
};

}  // namespace muster::cluster
