#include "muster/actor/kernel/admission_control.hpp"

#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"

namespace muster::actor_kernel {

bool admission_control::try_enter(request_record& request) {
  if (shedder_.try_enter(request, owner_.executor())) return true;
  free_place();
  record_refusal(owner_, request_outcome::overloaded);
  return false;
}

tell_outcome admission_control::refuse_overloaded(const envelope& item) {
  reject(*owner_.shared_kernel(), owner_, item, dead_letter_reason::overloaded);
  return tell_outcome::accepted;
}

tell_outcome admission_control::refuse_full(const message_type& type, on_refusal refusal_mode) {
  free_place();
  if (owner_.is_stopped()) return refuse_stopped(type, refusal_mode);
  record_refusal(owner_, request_outcome::mailbox_full);
  if (refusal_mode == on_refusal::dead_letter) {
    owner_.shared_kernel()->dead_letter_sink().publish(refs::any(&owner_), type, dead_letter_reason::mailbox_full);
  }
  return tell_outcome::full;
}

tell_outcome admission_control::refuse_stopped(const message_type& type, on_refusal refusal_mode) {
  record_refusal(owner_, request_outcome::stopped);
  if (refusal_mode == on_refusal::dead_letter) {
    owner_.shared_kernel()->dead_letter_sink().publish(refs::any(&owner_), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

[[gnu::flatten]] bool admission_control::try_begin_observed(envelope& item) {
  const request_ptr& request = item.request;
  // Skip traces and metrics for system actors that can run inline, because their work for one message serves many
  // senders.
  if ((item.trace || meter_.shared() != nullptr) && !item.is_encoded && !owner_.can_run_inline()) {
    owner_.work().trace = std::move(item.trace);
    owner_.work().run = new handler_run{
        owner_, {*item.type(), meter_.shared(), item.queued_at, request ? request->time.deadline : instant_never}};
  }
  return !request || try_take(request);
}

bool admission_control::try_take(const request_ptr& request) {
  if (!request->try_take()) {
    shedder_.handle_missed(*request);
    owner_.work().finish_run(request_outcome::expired);
    record_refusal(owner_, request_outcome::expired);
    // `handled_type` is not null: only a local ask can withdraw its request, and such an ask sets the type.
    owner_.shared_kernel()->dead_letter_sink().publish(refs::any(&owner_), *request->handled_type,
                                                       dead_letter_reason::expired);
    return false;
  }
  owner_.work().request = request;
  owner_.work().ask_depth = deeper_than(request->depth);
  return true;
}

bool admission_control::admit_call(const request_time& time, const message_type& type, const any_ref& reply_to) {
  // A record is optional on the wire, and a malformed one is dropped. Then use the start and deadline in the message.
  if (!owner_.work().request) owner_.work().request = new request_record{/*ask_number=*/0, time, /*ask_depth=*/0};
  const auto refusal = shedder_.judge(*owner_.work().request, type, owner_.executor());
  if (!refusal) return true;
  const auto outcome = refusal == dead_letter_reason::expired ? request_outcome::expired : request_outcome::overloaded;
  owner_.work().finish_run(outcome);
  record_refusal(owner_, outcome);
  owner_.shared_kernel()->dead_letter_sink().publish(refs::any(&owner_), type, *refusal);
  if (reply_to) refs::target(reply_to)->refuse_call(error_of(*refusal, owner_, type.log_name));
  return false;
}

void admission_control::reject_leftover(envelope& item) noexcept {
  record_refusal(owner_, request_outcome::stopped);
  reject(*owner_.shared_kernel(), owner_, item, dead_letter_reason::stopped);
}

void admission_control::wake_first_sender() noexcept { owner_.shared_kernel()->waits.wake_first(wait_source(this)); }

void admission_control::wake_all_senders() noexcept {
  if (capacity_ != 0) owner_.shared_kernel()->waits.wake_all(wait_source(this));
}

bool admission_control::takes_messages() const noexcept {
  const coroutine_set* const coroutines = owner_.actor_object().used_coroutines();
  return owner_.life().cycle().takes_messages() && (coroutines == nullptr || !coroutines->holds_back());
}

void admission_control::handle_blocking_call() {
  if (owner_.life().cycle().stage == life_stage::loading) return shedder_.handle_blocking_start();
  shedder_.handle_blocking_call(owner_.work());
}

duration admission_control::handle_answered(request_outcome outcome) {
  owner_.work().finish_run(outcome);
  if (owner_.work().request) owner_.work().request->is_answered = true;
  return shedder_.handle_answered(owner_.work(), owner_.executor());
}

ask_origin admission_control::origin_of_asks() { return shedder_.origin_of_asks(owner_.work()); }

}  // namespace muster::actor_kernel
