#pragma once

// Muster's side of the comparisons with CAF within one process. Each function returns nanoseconds.

#include <cstddef>
#include <cstdint>

#include "muster/actor/actor_system.hpp"

namespace muster::bench {

/// Spawns idle actors from this thread, and waits until all have started. They keep running.
[[nodiscard]] std::int64_t time_actor_starts(actor_system& system, std::size_t count);
[[nodiscard]] std::int64_t time_ping_pong(actor_system& system, std::size_t count);
[[nodiscard]] std::int64_t time_local_asks(actor_system& system, std::size_t count);

}  // namespace muster::bench
