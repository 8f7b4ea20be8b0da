#pragma once

#include <chrono>

#include "muster/actor/kernel/ref_target.hpp"
#include "muster/base/instant.hpp"

/// An actor that stops or restarts takes no messages until its children have stopped. So if a child waits for that
/// actor, directly or through other actors, neither could continue. These functions find such *wait cycles* within one
/// actor system, and break them by failing the wait. Any thread may call them. See docs/internals/adr/0047.
namespace muster::actor_kernel {

/// How often an actor that waits for its children calls `break_wait_cycles`.
inline constexpr duration wait_cycle_interval = std::chrono::milliseconds{250};

/// Fails with `conflict` if the stop or restart of `receiver` waits for `waiter`, because that is one of its
/// descendants. Both may be null.
[[nodiscard]] result<void> check_may_wait(const cell* waiter, const ref_target_ptr& receiver);

/// Fails the open asks whose receiver waits for their asker through any chain of children and asks. A request that a
/// handler has seen may still be answered by another actor, so its ask fails only once it is a second old. The search
/// reads all open asks, so it serves all actors, and is skipped if another actor has just run it.
void break_wait_cycles(kernel_state& kernel);

}  // namespace muster::actor_kernel
