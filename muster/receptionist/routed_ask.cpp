#include "muster/receptionist/routed_ask.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::receptionist {
namespace {

// The bounds on the pause after a round of attempts has failed. The pause is an eighth of the time waited so far.
constexpr duration routee_pause_min = std::chrono::milliseconds{1};
constexpr duration routee_pause_max = std::chrono::milliseconds{100};

duration pause_after(duration waited) { return std::clamp(waited / 8, routee_pause_min, routee_pause_max); }

struct attempt_due {
  static constexpr bool skips_dead_letter = true;
};

}  // namespace

/// An actor that signals a `routed_ask` when to retry. The signal is the reply to an ask, so that the ask's timeout
/// still fires if this actor is never scheduled. While there is no routee, the actor sleeps until the listing changes,
/// the asker stops or the timeout passes.
class routed_ask::routee_watch final : public actor<actor_ref<attempt_due>> {
 public:
  routee_watch(std::weak_ptr<const routed_ask> ask, duration delay) : ask_{std::move(ask)}, delay_{delay} {}

  void receive(context& self, actor_ref<attempt_due> reply_to) override {
    const auto ask = ask_.lock();
    if (!ask || reply_to.is_stopped()) return self.stop();
    if (delay_ != duration{0}) return void(self.after(std::exchange(delay_, {}), std::move(reply_to)));
    if ((ask->asker_ != nullptr && ask->asker_->is_stopped()) || !ask->wait_for_routee()) {
      reply_to.tell({});
      return self.stop();
    }
    if (ask->asker_ != nullptr) self.watch(actor_kernel::refs::any(ask->asker_), reply_to);
    const timer_id timeout = self.after(std::max(ask->deadline_ - self.now(), routee_pause_min), std::move(reply_to));
    ticket_.sleep(
        *ask->kernel_, [&] { return ask->wait_for_routee(); }, self.kernel_cell().actor_object().trigger_of(timeout));
  }

 private:
  const std::weak_ptr<const routed_ask> ask_;
  duration delay_;
  actor_kernel::wait_ticket ticket_;
};

routed_ask::routed_ask(std::shared_ptr<actor_kernel::kernel_state> kernel, duration timeout, actor_kernel::cell* asker)
    : kernel_{std::move(kernel)},
      asker_{asker},
      start_{kernel_->has_stopped() ? instant{} : kernel_->executor().now()},
      deadline_{actor_kernel::deadline_after(start_, timeout)} {}

void routed_ask::attempt() {
  // Fail if the actor system has stopped. Check before using the executor, because a router may outlive both.
  if (kernel_->has_stopped()) return give_up(kernel_->stopped_error());
  // Fail the ask if the asking actor has stopped. That actor may be a singleton that has lost its lease, so nothing may
  // be sent on its behalf.
  if (asker_ != nullptr && asker_->is_stopped()) {
    return give_up_unsent({errc::unavailable, "the asking actor has stopped"});
  }
  const auto now = kernel_->executor().now();
  if (send(refusers_, std::max(deadline_ - now, duration{}))) return;
  // Keep waiting if there was no routee or the last one tried was unavailable, because another may appear soon. If the
  // routees are overloaded or cannot decode the request, fail now so that the caller knows.
  const bool may_improve = refusers_.empty() || last_refusal_->code == errc::unavailable;
  if (!may_improve || now >= deadline_) return give_up_unsent(last_error());
  refusers_ = {};
  attempt_after(pause_after(now - start_));
}

void routed_ask::attempt_again() noexcept {
  const trace_scope traced{trace_};
  try {
    attempt();
  } catch (const std::exception& thrown) {
    give_up({errc::invalid_argument, fmt::format("the request could not be routed: {}", thrown.what())});
  } catch (...) {
    give_up({errc::invalid_argument, "the request could not be routed"});
  }
}

void routed_ask::handle_refusal(const any_ref& routee, error cause) {
  if (kernel_->has_stopped() || kernel_->executor().now() >= deadline_) return give_up(std::move(cause));
  refusers_.add(routee, /*is_gone=*/cause.code == errc::unavailable);
  last_refusal_ = std::move(cause);
  attempt_after(/*delay=*/{});
}

void routed_ask::attempt_after(duration delay) {
  const auto watch =
      actor_kernel::spawn_class_at<routee_watch>({.kernel = kernel_, .tree_level = actor_kernel::cell::level::system},
                                                 /*options=*/{}, "routed ask", weak_from_this(), delay);
  if (!watch) return give_up(kernel_->stopped_error());
  auto on_due = [self = shared_from_this()](const result<attempt_due>& due) {
    if (due) return self->attempt_again();
    if (due.error().code == errc::timed_out) return self->give_up_unsent(self->last_error());
    self->give_up(self->kernel_->stopped_error());
  };
  actor_kernel::ask<attempt_due>(kernel_, *watch, std::identity{}, deadline_ - kernel_->executor().now(),
                                 std::move(on_due));
}

void routed_ask::give_up_unsent(error cause) {
  give_up(with_delivery_status(std::move(cause), actor_kernel::delivery_status::not_delivered));
}

actor_kernel::ask_metrics& routed_ask::metrics_of(std::string_view key) const {
  return kernel_->instruments().asks.of(actor_kernel::work_kind::service, key);
}

void routed_ask::count(actor_kernel::ask_metrics& metrics, const error* failure) const {
  using actor_kernel::ask_outcome;
  const auto outcome = failure != nullptr ? actor_kernel::outcome_of_ask(*failure) : ask_outcome::answered;
  metrics.count(outcome == ask_outcome::refused && !has_routee() ? ask_outcome::no_actor : outcome);
}

error routed_ask::last_error() const { return last_refusal_ && has_routee() ? *last_refusal_ : no_actor_error(); }

}  // namespace muster::receptionist
