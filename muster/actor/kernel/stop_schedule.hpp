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
        stall_deadline{deadline_after(start, 5 * stall_time)},
        work_drained_by{deadline_after(start, 8 * stall_time)},
        drained_by{deadline_after(start, 9 * stall_time)} {}

  duration total;
  duration stall_time;
  instant stall_deadline;   ///< when the stop gives up on work that has stalled
  instant work_drained_by;  ///< when the actors are asked to stop, even if some are still busy
  instant drained_by;       ///< when the remaining coroutines and queued messages are dropped
};

}  // namespace muster::actor_kernel
