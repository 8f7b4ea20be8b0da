#include "muster/actor/coroutine.hpp"

#include <exception>
#include <variant>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/turn_watch.hpp"

namespace muster::actor_kernel {
namespace {

/// One call of `run_blocking`. The destructor notifies the calling actor, so its coroutine resumes even if the call
/// never ran.
class blocking_call {
 public:
  blocking_call(std::shared_ptr<work_state> state, task function)
      : state_{std::move(state)},
        function_{std::move(function)},
        metrics_{owner().shared_kernel()->instruments().metrics.of(work_kind::run_blocking, owner().measured_key())},
        queued_at_{owner().now()},
        trace_{trace_here()},
        request_{owner().work().request} {
    metrics_.handle_entered();
  }
  blocking_call(blocking_call&&) noexcept = default;
  ~blocking_call() {
    if (!state_) return;
    if (function_) {
      metrics_.handle_left();
      metrics_.count(request_outcome::stopped);
      owner().shared_kernel()->handle_dropped(1);
      state_->is_exception_seen = true;  // it is no failure of the function, so do not log it
      state_->exception = std::make_exception_ptr(refused{{errc::unavailable, "the blocking call was cancelled"}});
    }
    const boost::intrusive_ptr<cell> receiver{&owner()};
    receiver->signal(done_signal(std::move(state_)));
  }

  void run(cell& caller) noexcept {
    metrics_.handle_left();
    turn_watch::note_operation(blocking_operation);
    const trace_scope traced{std::move(trace_)};
    handler_run measured{caller, {blocking_operation, &metrics_, queued_at_}};
    try {
      std::exchange(function_, {})();
    } catch (...) {
      state_->exception = std::current_exception();
      measured.finish(request_outcome::exception);
    }
  }

 private:
  [[nodiscard]] cell& owner() const noexcept { return state_->owner(); }

  std::shared_ptr<work_state> state_;
  task function_;
  work_metrics& metrics_;
  instant queued_at_;
  trace_ptr trace_;
  request_ptr request_;  // keeps the request's stop token working, even if the handler ends first
};

/// Runs one `run_blocking` call as a child of the calling actor, under that actor's lease. Unless
/// `supervision::spares_coroutines` is set, the caller's next instance cannot start until this child has stopped. So a
/// new instance of an entity never loads state that the old one is still writing.
class blocking_caller final : public actor<std::monostate> {
 public:
  explicit blocking_caller(blocking_call call) noexcept : call_{std::move(call)} {}

  void on_start(context& self) override {
    call_.run(self.kernel_cell());
    self.stop();
  }
  void receive(context&, std::monostate) override {}

 private:
  blocking_call call_;
};

}  // namespace

instant approximate_now(const cell& actor) { return actor.shared_kernel()->instruments().clock(); }

awaitable<void> start_sleep(cell& owner, duration delay) {
  auto state = std::make_shared<typed_work_state<void>>(owner);
  state->outcome.emplace();
  state->sleeps_until = deadline_after(owner.now(), delay);
  owner.actor_object().set_timer(delay, /*period=*/duration{0}, done_signal(state));
  return awaitable<void>{std::move(state)};
}

void start_blocking_call(const spawn_location& location, std::shared_ptr<work_state> state, task call) {
  location.parent->admission().handle_blocking_call();
  using factory = typed_instance_factory<blocking_caller, blocking_call>;
  auto function = make_as<instance_factory<std::monostate>, factory>(std::in_place,
                                                                     blocking_call{std::move(state), std::move(call)});
  // Unlike `spawn_at`, this also works while the parent is stopping.
  auto args = prepare_spawn(location, {.threads = actor_threads::blocking}, "a blocking call", /*can_restart=*/false);
  const auto started =
      add_and_start(new typed_cell<std::monostate>{*std::move(args), std::move(function)}, location.parent.get());
  if (!started) throw refused{started.error()};
}

}  // namespace muster::actor_kernel
