#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>

#include "muster/actor/cell.hpp"
#include "muster/actor/coroutine_set.hpp"

namespace muster::actor_kernel {

/// The watches, timers and coroutines of an actor's instance.
struct cell::activities {
  struct timer {
    timer_key key;
    duration period{0};
    std::shared_ptr<envelope> message;
    std::uint64_t generation{0};  ///< of the instance that has set it
  };

  std::unordered_map<any_ref, std::unique_ptr<envelope>> watched;  // target -> `notification` of `watch`, or null
  std::unordered_map<std::uint64_t, timer> timers;
  std::unique_ptr<coroutine_set> coroutines;  // set if `has_coroutines_`
};

}  // namespace muster::actor_kernel
