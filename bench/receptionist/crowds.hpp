#pragma once

// Workloads that keep many things of one kind alive at once, to show whether the cost of each grows with their number.
// Each `time_` function returns the nanoseconds in which all `count` of them begin and end.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// A request to a *holder*, an actor that answers only when it is told to.
struct hold_request {
  static constexpr std::string_view message_name = "bench.hold";
  bool should_hold{false};         ///< if false, this request is answered at once
  std::uint64_t release_count{0};  ///< how many of the held requests to answer first
  actor_ref<work> reply_to{};
};

[[nodiscard]] actor_ref<hold_request> spawn_holder(actor_system& system);
void register_holder(muster_node& node);
/// Waits until some node has called `register_holder`.
[[nodiscard]] actor_ref<hold_request> await_holder(muster_node& node);

[[nodiscard]] std::int64_t time_open_asks(actor_system& system, const actor_ref<hold_request>& holder,
                                          std::size_t count);
/// Each watcher is an actor of its own. The watches end because this function stops the holder.
[[nodiscard]] std::int64_t time_watchers(actor_system& system, const actor_ref<hold_request>& holder,
                                         std::size_t count);
/// The children end because their parent stops.
[[nodiscard]] std::int64_t time_children(actor_system& system, std::size_t count);
/// One actor sets the timers, with delays in no order, and then cancels them.
[[nodiscard]] std::int64_t time_timers(actor_system& system, std::size_t count);

}  // namespace muster::bench
