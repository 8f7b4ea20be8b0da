#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <optional>
#include <utility>

#include "muster/actor/actor_system.hpp"

/// Backpressure: lets a fast sender wait until its target has room, so that no message is rejected. The target is a
/// `topic` or an `actor_ref`, which may refer to a singleton or an entity. A wait fails with `conflict` if the
/// target's restart waits for the sender.
namespace muster {

template <typename T>
concept bounded_target = requires(const T& target) {
  { target.has_room() } -> std::same_as<bool>;
} && std::copy_constructible<T>;

namespace actor_kernel {

/// A `bounded_target` without its type.
struct room_target {
  template <bounded_target Target>
  explicit room_target(const Target& target) {
    if constexpr (std::derived_from<Target, any_ref>) {
      receiver = refs::target(target);
      backpressure = [to = receiver] { return to ? to->backpressure() : std::nullopt; };
    } else if constexpr (requires { target.listing_wait_key(); }) {
      backpressure = [target] { return target.backpressure(); };
      listing = target.listing_wait_key();
    } else {
      backpressure = [target] { return target.has_room() ? std::nullopt : std::optional{wait_key{}}; };
    }
  }

  std::function<std::optional<wait_key>()> backpressure;  ///< see `ref_target::backpressure`
  ref_target_ptr receiver;                                ///< null unless the target is a ref
  std::optional<wait_key> listing;  ///< for a topic: the queue that is woken when its receivers change
};

[[nodiscard]] result<void> wait_for_room(kernel_state& kernel, const room_target& target, duration timeout);
void when_room(cell& sender, room_target target, duration timeout, std::function<void(result<void>)> done);

}  // namespace actor_kernel

/// Blocks the calling thread until `target.has_room()`, or fails with `timed_out`. Inside an actor, use `when_room`
/// instead.
template <bounded_target Target>
[[nodiscard]] result<void> wait_for_room(const actor_system& system, const Target& target, any_duration timeout) {
  if (target.has_room()) return {};
  return actor_kernel::wait_for_room(*system.kernel(), actor_kernel::room_target{target}, timeout);
}

/// Calls `done` in a later turn of this actor: with success once `target.has_room()`, or with `timed_out`. A stop
/// or restart treats `done` like the callback of an ask.
template <typename M, bounded_target Target>
void when_room(actor_context<M>& self, const Target& target, any_duration timeout,
               std::function<void(result<void>)> done) {
  actor_kernel::when_room(self.cell_in_turn(), actor_kernel::room_target{target}, timeout, std::move(done));
}

}  // namespace muster
