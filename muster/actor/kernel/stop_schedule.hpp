#pragma once

#include "muster/actor/kernel/timer_key.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// How a graceful stop divides its timeout. Work has *stalled* if it is sleeping until after `drained_by`, or is
/// waiting for an answer that has not come within `stall_time`. Such work may never end, like a long poll, so it gets
/// only half of the time.
struct stop_schedule {
  stop_schedule(instant start, duration timeout) noexcept
      : total{timeout},
        stall_time{timeout / 10},
        patient_until{deadline_after(start, 5 * stall_time)},
        settled_by{deadline_after(start, 8 * stall_time)},
        drained_by{deadline_after(start, 9 * stall_time)} {}

  duration total;
  duration stall_time;
  instant patient_until;  ///< when the stop gives up on work that has stalled
  instant settled_by;     ///< when the actors are asked to stop, even if some are still busy
  instant drained_by;     ///< when the remaining coroutines and queued messages are dropped
};

}  // namespace muster::actor_kernel
