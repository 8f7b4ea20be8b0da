#pragma once

#include "muster/actor/request.hpp"

namespace muster::actor_kernel {

/// Decides which calls an actor refuses because it is overloaded. Dropping the expired ones is not enough, because each
/// of the others would have nearly expired, and be answered too late. See docs/internals/adr/0035.
///
/// An actor is *overloaded* if a call expires although the actor has handled another since the last one expired. It
/// then refuses the calls that have waited for a quarter of their time, until it has refused none for a whole timeout.
/// Calls that may wait far longer than those that have expired are spared.
class backlog {
 public:
  void handle_expired(const request_time& time, instant now) noexcept;
  /// If the result is false, the actor handles the call.
  [[nodiscard]] bool refuses(const request_time& time, instant now) noexcept;

 private:
  enum class load : std::uint8_t { stalled, catching_up, overloaded };

  load load_{load::stalled};
  duration timeout_{0};            // the longest of the calls that have expired
  instant until_{instant::min()};  // the other members are void from then on
};

}  // namespace muster::actor_kernel
