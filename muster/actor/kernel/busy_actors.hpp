#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "muster/actor/executor_metrics.hpp"

namespace muster::actor_kernel {

struct busy_actor {
  ref_target_ptr actor;
  std::optional<running_handler> running{};
  /// The number of queued messages. For an actor without metrics, only requests that declare a `reply` type are
  /// counted.
  std::uint64_t queued_count{0};
  std::uint64_t handled_count{0};  ///< 0 if the actor has no metrics
  duration handler_time{0};        ///< 0 if the actor has no metrics
};

/// Returns the busiest actors below /user, without waiting for any actor. They are sorted by how long their current
/// handler has run, then by their queued messages, and then by their total time in handlers. Actors without any
/// recorded work are omitted.
[[nodiscard]] std::vector<busy_actor> busiest_actors(kernel_state& kernel, std::size_t count_max);

}  // namespace muster::actor_kernel
