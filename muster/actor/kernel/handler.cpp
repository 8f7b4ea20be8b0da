#include "muster/actor/kernel/handler.hpp"

#include "muster/actor/kernel/user_exception.hpp"

namespace muster::actor_kernel {

error unanswerable(const ref_target& target, const message_type& request) {
  if (target.is_stopped()) return to_result(tell_outcome::stopped, target).error();
  return {errc::incompatible, fmt::format("{} accepts '{}' but cannot answer it; derive the actor from "
                                          "muster::actor_of, or make its function return the reply",
                                          target.address(), request.log_name)};
}

owed_answer::~owed_answer() {
  if (reply_to_) refs::target(reply_to_)->try_fail_ask({errc::unavailable, "the actor stopped before it answered"});
}

void answer_with_error(const cell& handler_cell, const any_ref& reply_to, const error& cause) {
  if (reply_to && refs::target(reply_to)->try_fail_ask(cause)) return;
  handler_cell.write(event{severity::warning, "error_not_delivered"}
                         .with("actor", handler_cell.path())
                         .with("to", reply_to)
                         .with("message", cause.message)
                         .with("why", "the handler returned this error, but no ask waits for it"));
}

void answer_with_exception(const cell& handler_cell, const any_ref& reply_to, const std::exception_ptr& exception) {
  if (!reply_to) return;
  // Supervision logs the exception, so nothing is logged here if `reply_to` does not belong to an ask.
  refs::target(reply_to)->try_fail_ask(
      {errc::outcome_unknown, fmt::format("{} threw an exception while handling the request: {}",
                                          handler_cell.address(), text_of(exception))});
}

}  // namespace muster::actor_kernel
