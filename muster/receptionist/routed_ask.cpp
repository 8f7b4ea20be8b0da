#include "muster/receptionist/routed_ask.hpp"

#include <algorithm>
#include <chrono>

#include "muster/actor/kernel_state.hpp"

namespace muster::receptionist {
namespace {

// An ask without a routee looks again after an eighth of the time that it has waited, within these bounds.
constexpr duration routee_pause_min = std::chrono::milliseconds{1};
constexpr duration routee_pause_max = std::chrono::milliseconds{100};

struct attempt_due {
  static constexpr bool skips_dead_letter = true;
};

class next_attempt final : public actor<attempt_due> {
 public:
  next_attempt(std::shared_ptr<routed_ask> ask, duration delay) : ask_{std::move(ask)}, delay_{delay} {}

  void on_start(context& self) override { self.after(delay_, {}); }
  void receive(context& self, attempt_due) override {
    self.stop();
    ask_->attempt_again();
  }

 private:
  const std::shared_ptr<routed_ask> ask_;
  const duration delay_;
};

}  // namespace

routed_ask::routed_ask(std::shared_ptr<actor_kernel::kernel_state> kernel, duration timeout, actor_kernel::cell* asker)
    : kernel_{std::move(kernel)},
      asker_{asker},
      start_{kernel_->has_stopped() ? instant{} : kernel_->executor().now()},
      deadline_{actor_kernel::deadline_after(start_, timeout)} {}

void routed_ask::attempt() {
  // A router may outlive its system, and with it the executor.
  if (kernel_->has_stopped()) return give_up(stopped_error());
  // A singleton that has lost its lease must not send a request later.
  if (asker_ != nullptr && asker_->is_stopped()) return give_up({errc::unavailable, "the asking actor has stopped"});
  const auto now = kernel_->executor().now();
  if (send(refusers_, std::max(deadline_ - now, duration{}))) return;
  // A routee that is gone may be replaced soon. If all are overloaded or cannot read the request, the caller must know.
  const bool may_improve = refusers_.empty() || last_refusal_.code == errc::unavailable;
  const auto pause = std::clamp((now - start_) / 8, routee_pause_min, routee_pause_max);
  if (!may_improve || deadline_ - now <= pause) return give_up(refusers_.empty() ? no_actor_error() : last_refusal_);
  refusers_.clear();
  attempt_after(pause);
}

void routed_ask::attempt_again() noexcept {
  try {
    attempt();
  } catch (const std::exception& thrown) {
    give_up({errc::invalid_argument, fmt::format("the request could not be routed: {}", thrown.what())});
  } catch (...) {
    give_up({errc::invalid_argument, "the request could not be routed"});
  }
}

void routed_ask::handle_refusal(const any_ref& refuser, error cause) {
  if (kernel_->has_stopped() || kernel_->executor().now() >= deadline_) return give_up(std::move(cause));
  refusers_.push_back(refuser);
  last_refusal_ = std::move(cause);
  attempt_after(/*delay=*/{});
}

void routed_ask::attempt_after(duration delay) {
  using factory = actor_kernel::typed_instance_factory<next_attempt, std::shared_ptr<routed_ask>, duration>;
  const auto spawned = actor_kernel::spawn_at<attempt_due>(
      {.kernel = kernel_, .tree_level = actor_kernel::cell::level::system}, /*options=*/{}, "routed ask",
      std::make_unique<factory>(std::in_place, shared_from_this(), delay));
  if (!spawned) give_up(stopped_error());
}

error routed_ask::stopped_error() { return {errc::unavailable, "the actor system has stopped"}; }

}  // namespace muster::receptionist
