#include "muster/actor/kernel/handler_run.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/actor/kernel/user_exception.hpp"

namespace muster::actor_kernel {

handler_run::handler_run(cell& actor, const subject& work)
    : actor_{actor},
      metrics_{work.metrics},
      deadline_{work.deadline},
      begun_at_{actor.shared_kernel()->instruments().clock()} {
  const duration wait_time = work.queued_at < begun_at_ ? begun_at_ - work.queued_at : duration{0};
  if (metrics_ != nullptr) metrics_->handle_begun(wait_time);
  if (trace_here()) begin_span(work.type, wait_time);
}

handler_run::~handler_run() { finish(request_outcome::handled); }

template <typename Hook>
void handler_run::call_hook(const Hook& hook) noexcept {
  // Run the hook without a trace. It may send its span to an actor, and a traced message would trigger it again.
  const trace_scope untraced{trace_ptr{}};
  try {
    if (hook) hook(*span_);
  } catch (...) {
    log_ignored(*actor_.shared_kernel(), std::current_exception(), "a hook of a trace",
                "a trace hook threw an exception, so a span may be missing; fix the hook");
  }
}

void handler_run::begin_span(const message_type& type, duration wait_time) {
  const trace_hooks& hooks = actor_.shared_kernel()->instruments().hooks;
  if ((!hooks.on_start && !hooks.on_end) || !actor_.path().starts_with("/user/")) return;
  const trace_context& parent = trace_here()->context;
  span_ = std::make_unique<handler_span>(handler_span{.context = parent,
                                                      .parent_span_id = parent.span_id,
                                                      .actor = actor_.path(),
                                                      .key = actor_.measured_key(),
                                                      .message = shown_name(type),
                                                      .wait_time = wait_time});
  call_hook(hooks.on_start);
  *trace_of_turn() = share(span_->context);
}

[[gnu::flatten]] void handler_run::finish(request_outcome outcome) noexcept {
  if (begun_at_ == instant_never) return;
  const instant now = std::max(actor_.shared_kernel()->instruments().clock(), begun_at_);
  const duration handler_time = now - std::exchange(begun_at_, instant_never);
  if (outcome == request_outcome::handled && now > deadline_) outcome = request_outcome::late;
  if (metrics_ != nullptr && outcome < request_outcome::expired) {
    metrics_->handle_finished(outcome, handler_time);
    actor_.totals().handle_finished(handler_time);
  }
  if (span_) end_span(outcome, handler_time);
}

void handler_run::end_span(request_outcome outcome, duration handler_time) noexcept {
  span_->handler_time = handler_time;
  span_->outcome = outcome;
  call_hook(actor_.shared_kernel()->instruments().hooks.on_end);
  span_.reset();
}

std::string_view shown_name(const message_type& type) noexcept { return declared_part(type.log_name); }

}  // namespace muster::actor_kernel
