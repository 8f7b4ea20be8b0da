#pragma once

// Lets the functions of an actor be coroutines, and defines the work that they can await. See `awaitable`.

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/awaitable.hpp"       // IWYU pragma: export
#include "muster/actor/kernel/promise.hpp"  // IWYU pragma: export
#include "muster/actor/user_promise.hpp"    // IWYU pragma: export
#include "muster/base/task.hpp"

namespace muster {
namespace actor_kernel {

/// The current time from a fast, slightly imprecise clock; see `actor_executor::clock_for_senders`.
[[nodiscard]] instant approximate_now(const cell& actor);
awaitable<void> start_sleep(cell& owner, duration delay);
/// Runs `call` in a new child of the actor that owns `state`, and notifies that actor when the call is done. Throws
/// `refused` if the actor system has stopped.
void start_blocking_call(const spawn_location& location, std::shared_ptr<work_state> state, task call);

/// Passes the result of an ask to the `awaitable` of the actor that asked.
template <typename Reply>
struct awaited_answer {
  explicit awaited_answer(cell& owner)
      : state{std::allocate_shared<typed_work_state<Reply>>(short_lived_allocator<char>{}, owner)}, asker{&owner} {
    state->asked_at = approximate_now(owner);
  }

  // Stores the answer and notifies the asker. `state` is moved out, because this object lives as long as any copy of
  // `reply_to`, and must not keep the answer in memory that long.
  void operator()(result<Reply> answer) {
    state->outcome.emplace(std::move(answer));
    asker->signal(done_signal(std::move(state)));
  }

  std::shared_ptr<typed_work_state<Reply>> state;
  boost::intrusive_ptr<cell> asker;
};

}  // namespace actor_kernel

template <typename M>
template <typename Target, actor_kernel::askable Request>
awaitable<actor_kernel::answer_type<Request>> actor_context<M>::ask(const actor_ref<Target>& target, Request request,
                                                                    any_duration timeout) {
  actor_kernel::awaited_answer<actor_kernel::answer_type<Request>> answer{cell_in_turn()};
  awaitable work{answer.state};
  actor_kernel::ask_request(cell_.shared_kernel(), target, std::move(request), timeout, std::move(answer), &cell_);
  return work;
}

template <typename M>
template <actor_kernel::ask_target Router, actor_kernel::askable Request>
awaitable<actor_kernel::answer_type<Request>> actor_context<M>::ask(const Router& target, Request request,
                                                                    any_duration timeout) {
  actor_kernel::awaited_answer<actor_kernel::answer_type<Request>> answer{cell_in_turn()};
  awaitable work{answer.state};
  target.start_ask(std::move(request), timeout, std::move(answer), &cell_);
  return work;
}

template <typename M>
template <typename Reply, typename Target, typename MakeRequest>
awaitable<Reply> actor_context<M>::ask(const actor_ref<Target>& target, MakeRequest&& make_request,
                                       any_duration timeout) {
  actor_kernel::awaited_answer<Reply> answer{cell_in_turn()};
  awaitable work{answer.state};
  actor_kernel::ask<Reply>(cell_.shared_kernel(), target, std::forward<MakeRequest>(make_request), timeout,
                           std::move(answer), &cell_);
  return work;
}

template <typename M>
awaitable<void> actor_context<M>::sleep(any_duration delay) {
  return actor_kernel::start_sleep(cell_in_turn(), delay);
}

template <typename M>
template <typename Function, typename... Args>
awaitable<std::decay_t<std::invoke_result_t<Function, Args...>>> actor_context<M>::run_blocking(Function function,
                                                                                                Args... args) {
  static_assert(std::is_empty_v<Function> || !std::is_class_v<Function>,
                "a blocking function may outlive its actor, so it cannot capture: pass what it needs as further "
                "arguments of run_blocking, which copies them");
  using value = std::decay_t<std::invoke_result_t<Function, Args...>>;
  auto state = std::make_shared<actor_kernel::typed_work_state<value>>(cell_in_turn());
  auto call = [state, function, ... copies = std::move(args)]() mutable {
    if constexpr (std::is_void_v<value>) {
      std::invoke(function, std::move(copies)...);
      state->outcome.emplace();
    } else {
      state->outcome.emplace(std::in_place, std::invoke(function, std::move(copies)...));
    }
  };
  actor_kernel::start_blocking_call(here(), state, std::move(call));
  return awaitable<value>{std::move(state)};
}

}  // namespace muster
