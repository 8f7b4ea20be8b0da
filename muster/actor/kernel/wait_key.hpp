#pragma once

#include <cstdint>

#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

class wait_table;

/// Names the blocker for which a sender waits, such as a full mailbox. All waiters with the same `source` and `detail`
/// form a *queue* in a `wait_table`. They must wait for the same condition: if one of them cannot continue, none can.
struct wait_key {
  wait_table* table{nullptr};         ///< null if the end of the blocker is not reported, so the waiter must poll
  std::uint64_t source{0};            ///< identifies the object that wakes the waiters; see `wait_source`
  std::uint64_t detail{0};            ///< tells the queues of one source apart
  instant recheck_at{instant_never};  ///< when the first waiter in the queue wakes even if nothing has happened
};

/// Identifies an object by its address.
[[nodiscard]] inline std::uint64_t wait_source(const void* object) noexcept {
  return reinterpret_cast<std::uintptr_t>(object);
}

}  // namespace muster::actor_kernel
