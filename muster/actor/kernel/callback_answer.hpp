#pragma once

#include <memory>
#include <utility>

#include "muster/actor/trace.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"

namespace muster::actor_kernel {

class kernel_state;

/// Runs a user's function in an actor of its own, so that it delays nothing else. If the system starts no more actors,
/// the function runs on this thread. If it throws, the exception is logged.
void run_callback(const std::shared_ptr<kernel_state>& kernel, task function);

/// Passes the result of an ask to a callback, for a caller that is not an actor.
template <typename OnReply>
struct callback_answer {
  std::shared_ptr<kernel_state> kernel;
  OnReply on_reply;
  trace_ptr trace{trace_here()};  ///< the asker's trace, restored for the callback

  template <typename Reply>
  void operator()(result<Reply> answer) {
    run_callback(kernel, [call = std::move(on_reply), answer = std::move(answer), asker = std::move(trace)]() mutable {
      const trace_scope traced{std::move(asker)};
      call(std::move(answer));
    });
  }
};

}  // namespace muster::actor_kernel
