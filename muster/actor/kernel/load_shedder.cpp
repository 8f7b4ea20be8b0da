#include "muster/actor/kernel/load_shedder.hpp"

#include "muster/actor/kernel/handler_history.hpp"

namespace muster::actor_kernel {

bool load_shedder::try_enter(request_record& request, const actor_executor& clock) {
  if (!request.expires()) return true;
  if (backlog_.is_overloaded() && backlog_.refuses(request, clock.now())) return false;
  instant busy_since = busy_since_.load(std::memory_order_relaxed);
  if (busy_since < request.time.start && request.time.start - busy_since > request.time.timeout()) return false;
  // The actor may also hang in a message that is not a request. The queue is then the only sign of that.
  if (busy_since == instant_never && sheds_ == shedding::early && backlog_.count() != 0) {
    busy_since_.compare_exchange_strong(busy_since, clock.now(), std::memory_order_relaxed);
  }
  backlog_.handle_entered();
  if (sheds_ != shedding::never) request.mark_waiting();
  return true;
}

std::optional<dead_letter_reason> load_shedder::judge(request_record& request, const message_type& type,
                                                      const actor_executor& executor) {
  if (!request.expires() || sheds_ == shedding::never) return std::nullopt;
  const instant now = executor.now();
  if (now >= request.time.deadline) {
    handle_missed(request);
    return dead_letter_reason::expired;
  }
  request.handled_type = &type;
  request.begun_at = now;
  if (sheds_ != shedding::early) return std::nullopt;
  if (backlog_.is_stale(request, now)) return dead_letter_reason::overloaded;
  const bool has_waited_long = handler_history::has_waited_long(request, now);
  request.is_judged = has_waited_long || (history_ && history_->judges_all(now));
  if (request.is_judged && history()->refuses(request, &type, executor, now)) {
    if (has_waited_long) handle_missed(request);
    return dead_letter_reason::overloaded;
  }
  backlog_.handle_begun(now);
  busy_since_.store(now, std::memory_order_relaxed);
  return std::nullopt;
}

void load_shedder::handle_missed(const request_record& request) noexcept {
  if (sheds_ != shedding::early) return;
  backlog_.handle_missed(request);
  if (history_) history_->handle_missed(request);
}

const std::shared_ptr<handler_history>& load_shedder::history() {
  if (!history_) history_ = std::make_shared<handler_history>();
  return history_;
}

void load_shedder::handle_blocking_start() {
  if (sheds_ == shedding::early) history()->handle_blocking(/*type=*/nullptr);
}

void load_shedder::handle_blocking_call(const work_context& work) {
  if (!may_refuse(work) || std::exchange(work.request->has_blocked, true)) return;
  history()->handle_blocking(work.request->handled_type);
}

ask_origin load_shedder::origin_of_asks(const work_context& work) {
  return may_refuse(work) ? ask_origin{work.ask_depth, work.request, history()} : ask_origin{work.ask_depth};
}

duration load_shedder::handle_answered(const work_context& work, const actor_executor& clock) {
  if (!work.request || work.request->begun_at == instant_never) return duration{0};
  const request_record& request = *work.request;
  if (request.is_judged || handler_history::have_calls_waited_long(request)) {
    history()->handle_answered(request, clock.now());
  }
  return request.begun_at - request.time.start + duration{request.nested_wait.load(std::memory_order_relaxed)};
}

}  // namespace muster::actor_kernel
