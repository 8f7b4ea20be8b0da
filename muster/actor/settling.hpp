#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "muster/actor/stop_schedule.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// Singletons, entities and their children are *placed* actors.
enum class placed_actors : std::uint8_t { left_out, included };

/// Lets the user actors finish their accepted work before any of them is stopped. Calls `on_done` once, on any thread,
/// and perhaps before it returns. Meanwhile `kernel_state::is_settling` is true.
///
/// It waits in *rounds*. Each ends when the messages, coroutines and asks that existed at its start are done. A system
/// with timers or loops never comes to rest, so the number of rounds is bounded, and so is the time, by
/// `times.settled_by`. From `times.patient_until` on, it does not wait for work that has stalled.
void settle(const std::shared_ptr<kernel_state>& kernel, const stop_schedule& times, placed_actors placed,
            std::function<void()> on_done);

}  // namespace muster::actor_kernel
