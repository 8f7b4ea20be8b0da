#pragma once

#include <functional>
#include <memory>

#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// Lets the users' actors finish what they have accepted, while all of them still run. Calls `on_done` once, on any
/// thread, and perhaps before it returns. Meanwhile `kernel_state::is_settling` is true.
///
/// It waits in *rounds*. Each ends when the messages, coroutines and asks that existed at its start are done. A system
/// with timers or loops never comes to rest, so the number of rounds is bounded, and so is the time, by `deadline`.
void settle(const std::shared_ptr<kernel_state>& kernel, instant deadline, std::function<void()> on_done);

}  // namespace muster::actor_kernel
