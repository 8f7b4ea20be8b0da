#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "muster/actor/kernel/stop_schedule.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// Whether a graceful stop (`drain_work`) also waits for the *placed* actors: singletons, entities and their children.
enum class placed_actors : std::uint8_t { left_out, included };

/// Lets the user actors finish their accepted work before any of them is stopped. Calls `on_done` once, on any thread,
/// possibly before this function returns. Meanwhile `kernel_state::is_draining` is true.
///
/// It waits in *rounds*. A round ends when the messages, coroutines and asks that existed at its start are done. A
/// system with timers or loops never becomes idle, so the number of rounds is limited, and the wait ends at
/// `times.work_drained_by` at the latest. From `times.stall_deadline` on, it does not wait for work that has stalled.
/// If work remains at the end, it calls `kernel_state::handle_cut_off`.
void drain_work(const std::shared_ptr<kernel_state>& kernel, const stop_schedule& times, placed_actors placed,
                std::function<void()> on_done);

/// Makes the user actors that have coroutines destroy them as soon as all of them have stalled and their callers have
/// timed out. Only a shutdown may do this.
void cancel_expired_requests(const kernel_state& kernel, const stop_schedule& times);

/// Lists the first ten different paths, for a message.
[[nodiscard]] std::string list_of_paths(const std::multiset<std::string>& paths);

}  // namespace muster::actor_kernel
