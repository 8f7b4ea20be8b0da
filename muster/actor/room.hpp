#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <utility>

#include "muster/actor/actor_system.hpp"

/// Backpressure: lets a fast sender wait until its target has room, so that no message is rejected. The target is a
/// `topic` or an `actor_ref`, which may refer to a singleton or an entity.
namespace muster {

template <typename T>
concept bounded_target = std::copy_constructible<T> && requires(const T& target) {
  { target.has_room() } -> std::same_as<bool>;
};

namespace actor_kernel {

[[nodiscard]] result<void> wait_for_room(kernel_state& kernel, const std::function<bool()>& has_room, duration timeout);
void when_room(cell& sender, std::function<bool()> has_room, duration timeout, std::function<void(result<void>)> done);

}  // namespace actor_kernel

/// Blocks the calling thread until `target.has_room()`, or fails with `timed_out`. Inside an actor, use `when_room`
/// instead.
template <bounded_target Target>
[[nodiscard]] result<void> wait_for_room(const actor_system& system, const Target& target, any_duration timeout) {
  return actor_kernel::wait_for_room(*system.kernel(), [&] { return target.has_room(); }, timeout);
}

/// Calls `done` in a later turn of this actor: with success once `target.has_room()`, or with `timed_out`. Like a
/// timer, the wait is cancelled when the actor stops or restarts.
template <typename M, bounded_target Target>
void when_room(actor_context<M>& self, Target target, any_duration timeout, std::function<void(result<void>)> done) {
  actor_kernel::when_room(
      *self.here().parent, [target = std::move(target)] { return target.has_room(); }, timeout, std::move(done));
}

}  // namespace muster
