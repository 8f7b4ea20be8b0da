#include "muster/actor/kernel/work_state.hpp"

#include <coroutine>
#include <stdexcept>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/signal.hpp"
#include "muster/actor/kernel/user_exception.hpp"

namespace muster::actor_kernel {
namespace {

class work_done_signal final : public envelope {
 public:
  explicit work_done_signal(std::shared_ptr<work_state> state) noexcept : state_{std::move(state)} {}
  void deliver(cell&) override { state_->handle_done(); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const std::shared_ptr<work_state> state_;
};

/// The coroutine type that implements `when_done`: it suspends until the work is done, and belongs to the actor that
/// started the work.
struct waiting_call {
  class promise_type {
   public:
    promise_type(const std::shared_ptr<work_state>& work, const task& /*then*/)
        : work_{*work}, coroutines_{work->owner().actor_object().coroutines()}, position_{coroutines_.add()} {}
    promise_type(const promise_type&) = delete;
    promise_type& operator=(const promise_type&) = delete;
    ~promise_type() { coroutines_.remove(position_); }

    waiting_call get_return_object() {
      position_->frame = std::coroutine_handle<promise_type>::from_promise(*this);
      work_.add_waiter(position_);
      return {};
    }
    [[nodiscard]] std::suspend_always initial_suspend() const noexcept { return {}; }
    [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const noexcept {}
    void unhandled_exception() const { coroutines_.handle_exception(std::current_exception()); }

   private:
    work_state& work_;
    coroutine_set& coroutines_;
    const coroutine_set::position position_;
  };
};

waiting_call await_and_call([[maybe_unused]] std::shared_ptr<work_state> work, task then) {
  then();
  co_return;
}

}  // namespace

work_state::~work_state() {
  if (!exception || is_exception_seen) return;
  owner_->shared_kernel()->handle_cut_off();
  owner_->shared_kernel()->handle_dropped(1);
  log_ignored(
      *owner_->shared_kernel(), exception, fmt::format("work of {} that nobody awaited", owner_->path()),
      "a blocking call or a coroutine threw an exception, which was ignored; co_await it, or catch the exception");
}

void work_state::handle_done() {
  is_done_ = true;
  if (is_promise) {
    owner_->actor_object().remove_promise(*this);
    owner_->actor_object().cancel_timer(timeout_timer_);
  }
  if (!owner_->actor_object().has_generation(generation_)) return;
  for (const auto waiter : std::exchange(waiters_, {})) owner_->actor_object().coroutines().wake(waiter);
  if (then_) std::exchange(then_, {})();
}

void work_state::claim_outcome() {
  if (std::exchange(has_successor_, true) || is_taken) {
    throw std::logic_error{"one awaitable cannot answer two requests; return a separate awaitable for each request"};
  }
}

void work_state::when_fulfilled(task then) {
  claim_outcome();
  is_taken = true;
  then_ = std::move(then);
  if (is_second_call_.exchange(true)) std::exchange(then_, {})();
}

void work_state::begin_promise(const std::shared_ptr<work_state>& work, duration timeout) {
  work->is_promise = true;
  work->asked_at = work->owner_->now();
  work->owner_->actor_object().add_promise(work);
  if (timeout == duration::max()) return;
  const auto expire = [work, limit = std::chrono::duration_cast<std::chrono::milliseconds>(timeout)](const cell&) {
    try_fail_promise(work, {errc::timed_out, fmt::format("the promise was not fulfilled within {} ms", limit.count())});
  };
  work->timeout_timer_ =
      work->owner_->actor_object().set_timer(timeout, /*period=*/duration{0}, make_signal(lane::overtakes, expire));
}

bool work_state::try_fail_promise(std::shared_ptr<work_state> work, const error& cause) {
  if (!work->try_claim_promise()) return false;
  work->set_error(cause);
  handle_fulfilled(std::move(work));
  return true;
}

void work_state::handle_fulfilled(std::shared_ptr<work_state> work) {
  const boost::intrusive_ptr<cell> owner = work->owner_;
  if (work->is_second_call_.exchange(true)) std::exchange(work->then_, {})();
  owner->signal(done_signal(std::move(work)));
}

void work_state::when_done(std::shared_ptr<work_state> work, task then) {
  work->claim_outcome();
  if (work->is_done_) return then();
  if (work->is_coroutine) {
    work->then_ = std::move(then);
  } else {
    await_and_call(std::move(work), std::move(then));
  }
}

void work_state::check_readable() {
  if (!was_awaited_) throw std::logic_error{"an awaitable has no outcome yet: co_await it first"};
  if (is_taken) {
    throw std::logic_error{
        "the outcome of this awaitable was already moved out; to read it more than once, co_await it as a variable, "
        "and do not return it from a handler"};
  }
  if (!exception) return;
  is_exception_seen = true;
  std::rethrow_exception(exception);
}

std::unique_ptr<envelope> done_signal(std::shared_ptr<work_state> state) {
  return make_envelope<work_done_signal>(std::move(state));
}

}  // namespace muster::actor_kernel
