#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "muster/actor/kernel/ref_target.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// An actor whose code is currently running on a thread.
struct running_handler {
  ref_target_ptr actor;        ///< always a `cell`
  std::string_view operation;  ///< the name of a message's type, or words such as "its start"; has static lifetime
  duration running_for{0};     ///< the handler has run for at least this long
  bool is_shared{true};        ///< false on a blocking or dedicated thread; see `actor_threads`
};

/// The metrics of an executor's threads, summed over all actor systems that share it.
struct executor_metrics {
  struct lane {
    std::size_t threads_max{0};
    std::size_t running_turns{0};
    std::size_t waiting_turns{0};
    std::uint64_t started_turns{0};
  };

  lane shared{};
  lane blocking{};
  /// The number of turns that have held a shared thread so long that the pool has added a replacement thread. `shared`
  /// does not count these turns.
  std::size_t blocked_turns{0};
  std::uint64_t slow_turns{0};
  std::vector<running_handler> handlers{};
  std::uint64_t slow_shared_turns{0};
};

}  // namespace muster::actor_kernel
