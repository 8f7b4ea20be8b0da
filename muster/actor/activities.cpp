#include "muster/actor/activities.hpp"

#include <utility>

#include "muster/actor/kernel_state.hpp"
#include "muster/actor/rejection.hpp"
#include "muster/actor/turn_watch.hpp"

namespace muster::actor_kernel {

cell::activities& cell::ensure_activities() {
  if (!activities_) activities_ = std::make_unique<activities>();
  return *activities_;
}

coroutine_set& cell::coroutines() {
  if (!has_coroutines_) {
    ensure_activities().coroutines = std::make_unique<coroutine_set>(coroutines_max_, work_);
    has_coroutines_ = true;
  }
  return *activities_->coroutines;
}

bool cell::has_open_coroutines() const noexcept { return has_coroutines_ && !activities_->coroutines->empty(); }

void cell::cancel_activities() noexcept {
  // Coroutines go first, because the destructors of their variables may use timers and watches.
  if (has_coroutines_) coroutines().destroy_all();
  has_coroutines_ = false;
  if (const auto cancelled = std::move(activities_)) {
    for (const auto& [number, entry] : cancelled->timers) {
      kernel_->timers().cancel(entry.key);
    }
    for (const auto& [target, notification] : cancelled->watched) {
      if (target) refs::target(target)->remove_watcher(this);
    }
  }
  for (cell* const child : children_) {
    child->handle_stop(stop_now_.load(std::memory_order_relaxed) ? stop_when::now : stop_when::drained);
  }
}

bool cell::try_begin(envelope& item) {
  const request_ptr& request = item.request;
  meter_.handle_left(item);
  // What Muster's own actors do for one message, they do for many senders.
  if ((item.trace || meter_.shared() != nullptr) && !item.is_encoded && !suits_tellers()) {
    work_.trace = std::move(item.trace);
    work_.run = new handler_run{
        *this, {*item.type(), meter_.shared(), item.queued_at, request ? request->time.deadline : instant_never}};
  }
  if (!request) return true;
  admission_.handle_left(*request);
  if (!request->try_take()) {
    admission_.handle_missed(*request);
    work_.finish_run(request_outcome::expired);
    record_refusal(*this, request_outcome::expired);
    // Only an ask of this node withdraws its request, and it has noted the type.
    kernel_->dead_letter_sink().publish(refs::any(this), *request->handled_type, dead_letter_reason::expired);
    return false;
  }
  work_.request = request;
  work_.ask_depth = deeper_than(request->depth);
  return true;
}

bool cell::admit_call(const request_time& time, const message_type& type, const any_ref& reply_to) {
  // A node of 0.4.0 sends no record, but the time is also in the call.
  if (!work_.request) work_.request = new request_record{/*ask_number=*/0, time, /*ask_depth=*/0};
  const auto refusal = admission_.judge(*work_.request, type, executor_);
  if (!refusal) return true;
  const auto outcome = refusal == dead_letter_reason::expired ? request_outcome::expired : request_outcome::overloaded;
  work_.finish_run(outcome);
  record_refusal(*this, outcome);
  kernel_->dead_letter_sink().publish(refs::any(this), type, *refusal);
  if (reply_to) refs::target(reply_to)->refuse_call(error_of(*refusal, *this, type.log_name));
  return false;
}

void cell::watch(const any_ref& target, std::unique_ptr<envelope> notification) {
  const auto [it, is_new] = ensure_activities().watched.insert_or_assign(target, std::move(notification));
  if (!is_new) return;
  if (target) {
    refs::target(target)->add_watcher(this);
  } else {
    handle_terminated(nullptr);  // a null ref counts as stopped
  }
}

void cell::unwatch(const any_ref& target) {
  if (activities_ && activities_->watched.erase(target) != 0 && target) refs::target(target)->remove_watcher(this);
}

void cell::deliver_terminated(const endpoint_ptr& stopped) {
  // The actor may have called `unwatch` while this signal was queued.
  if (!activities_) return;
  auto entry = activities_->watched.extract(refs::any(stopped));
  if (entry.empty()) return;
  if (entry.mapped()) {
    entry.mapped()->deliver(*this);
  } else {
    call_on_terminated(terminated{entry.key()});
  }
}

timer_id cell::set_timer(duration delay, duration period, std::unique_ptr<envelope> item) {
  const timer_key key{deadline_after(executor_.now(), delay), kernel_->next_unique_number()};
  ensure_activities().timers.emplace(key.number, activities::timer{key, period, std::move(item), work_.generation});
  kernel_->timers().add(key, this);
  return timer_id{key.number};
}

bool cell::cancel_timer(timer_id id) {
  if (!activities_) return false;
  const auto cancelled = activities_->timers.extract(id.value());
  if (cancelled.empty()) return false;
  kernel_->timers().cancel(cancelled.mapped().key);
  return true;
}

bool cell::timer_overtakes(std::uint64_t number) const noexcept {
  if (!activities_) return false;
  const auto found = activities_->timers.find(number);
  return found != activities_->timers.end() && found->second.message->overtakes(*this);
}

void cell::deliver_timer(std::uint64_t number) {
  if (number == backoff_timer_.number && number != 0) {
    backoff_timer_ = {};
    return;
  }
  if (!activities_) return;
  auto& timers = activities_->timers;
  const auto found = timers.find(number);
  if (found == timers.end()) return;
  // Hold a reference to the message, because the actor may cancel the timer while handling it.
  const std::shared_ptr<envelope> item = found->second.message;
  if (found->second.period == duration{0}) {
    timers.erase(found);
  } else {
    auto& [key, period, message, generation] = found->second;
    const instant now = executor_.now();
    key.due += period;
    if (key.due <= now) key.due += period * ((now - key.due) / period + 1);  // skip missed ticks
    kernel_->timers().add(key, this);
  }
  if (const message_type* const type = item->type()) turn_watch::note_operation(*type);
  item->deliver(*this);
}

}  // namespace muster::actor_kernel
