#pragma once

#include <compare>
#include <cstdint>

#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Identifies a timer within an actor system. Timers that expire at the same instant fire in ascending order of
/// `number`.
struct timer_key {
  instant due{};
  std::uint64_t number{0};
  friend auto operator<=>(const timer_key&, const timer_key&) = default;
};

/// `now + delay`, clamped to the range from `now` to `instant_never`.
[[nodiscard]] inline instant deadline_after(instant now, duration delay) noexcept {
  if (delay <= duration{0}) return now;
  return delay >= instant_never - now ? instant_never : now + delay;
}

}  // namespace muster::actor_kernel
