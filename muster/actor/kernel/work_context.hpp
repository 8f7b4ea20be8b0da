#pragma once

#include <cstdint>

#include "muster/actor/kernel/handler_run.hpp"
#include "muster/actor/kernel/request_record.hpp"
#include "muster/actor/trace.hpp"

namespace muster::actor_kernel {

/// The request, trace and instance to which an actor's running code belongs. A coroutine keeps the context in which it
/// started.
struct work_context {
  /// The deadline of the request that is being handled, or `instant_never`.
  [[nodiscard]] instant deadline() const noexcept { return request ? request->time.deadline : instant_never; }
  /// Returns the context to save with a callback. Pass it to `actor_object::try_continue` before the callback runs.
  [[nodiscard]] work_context for_later() const noexcept { return {nullptr, generation, ask_depth, trace}; }
  void finish_run(request_outcome outcome) const noexcept {
    if (run) run->finish(outcome);
  }

  request_ptr request{};        ///< null unless the code handles the request of an ask
  std::uint64_t generation{0};  ///< identifies the instance of the actor to which the code belongs
  std::uint8_t ask_depth{0};    ///< the nesting depth of the asks that the running code makes
  trace_ptr trace{};            ///< attached to the messages that the code sends
  boost::intrusive_ptr<handler_run> run{};
};

}  // namespace muster::actor_kernel
