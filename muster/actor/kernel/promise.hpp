#pragma once

// Tells the compiler how to run a coroutine whose first parameter is an actor's context. Include coroutine.hpp instead
// of this file.

#include <coroutine>
#include <exception>
#include <memory>
#include <span>
#include <stdexcept>
#include <string_view>
#include <type_traits>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/awaitable.hpp"
#include "muster/actor/kernel/warnings.hpp"

namespace muster::actor_kernel {

class work_awaiter {
 public:
  work_awaiter(std::shared_ptr<work_state> state, coroutine_set::position waiter) noexcept
      : state_{std::move(state)}, waiter_{waiter} {}

  [[nodiscard]] bool await_ready() const noexcept { return state_->is_done(); }
  void await_suspend(std::coroutine_handle<> frame) const {
    waiter_->frame = frame;
    state_->add_waiter(waiter_);
  }
  void await_resume() const {
    state_->handle_awaited();
    state_->check_readable();
  }

 protected:
  std::shared_ptr<work_state> state_;

 private:
  coroutine_set::position waiter_;
};

/// The awaiter for a temporary `awaitable`. It moves the outcome into the value of `co_await`.
template <typename T>
struct temporary_awaiter : work_awaiter {
  awaited<T> await_resume() const {  // NOLINT(*-nodiscard,*-shadowing-*): it adds a value, which may be void
    work_awaiter::await_resume();
    return awaited<T>{static_cast<typed_work_state<T>&>(*state_).take_outcome()};
  }
};

/// The base of the promise types. A coroutine starts eagerly, and stays in its actor's `coroutine_set` until it ends.
class basic_promise : public eager_start {
 public:
  // The compiler passes the coroutine's parameters. For a member function or a lambda, the object comes first.
  template <typename M>
  explicit basic_promise(actor_context<M>& self, const auto&...)
      : owner_{self.cell_in_turn()}, position_{owner_.actor_object().coroutines().add()} {}
  template <typename M>
  basic_promise(const auto& /*object*/, actor_context<M>& self, const auto&...) : basic_promise{self} {}
  basic_promise(const basic_promise&) = delete;
  basic_promise& operator=(const basic_promise&) = delete;
  ~basic_promise() { owner_.actor_object().coroutines().remove(position_); }

  [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }

  template <typename T>
  [[nodiscard]] work_awaiter await_transform(const awaitable<T>& work) const {
    return awaiter_of(work.state_);
  }
  template <typename T>
  [[nodiscard]] temporary_awaiter<T> await_transform(awaitable<T>&& work) const {
    return {awaiter_of(std::move(work).state_)};
  }

 protected:
  cell& owner_;

 private:
  [[nodiscard]] work_awaiter awaiter_of(std::shared_ptr<work_state> state) const {
    if (!state || !state->belongs_to(owner_)) {
      throw std::logic_error{
          "cannot co_await: this awaitable was moved from, or belongs to another actor or an earlier instance of this "
          "actor"};
    }
    return {std::move(state), position_};
  }

  const coroutine_set::position position_;
};

/// The promise of a coroutine that returns `void`. Its exception goes to the actor's supervision.
class handler_promise : public basic_promise {
 public:
  using basic_promise::basic_promise;

  void get_return_object() const noexcept {}
  void return_void() const noexcept {}
  void unhandled_exception() const { owner_.actor_object().coroutines().handle_exception(std::current_exception()); }
};

/// The promise of a *step*, a coroutine that returns an `awaitable`. Its exception goes to the coroutine that awaits
/// it.
template <typename T>
class basic_step_promise : public basic_promise {
 public:
  using basic_promise::basic_promise;

  awaitable<T> get_return_object() const noexcept {
    state_->is_coroutine = true;
    return awaitable<T>{state_};
  }
  void unhandled_exception() const {
    state_->exception = std::current_exception();
    state_->handle_done();
  }

 protected:
  void finish(result<T> outcome) const {
    state_->outcome.emplace(std::move(outcome));
    state_->handle_done();
  }

 private:
  const std::shared_ptr<typed_work_state<T>> state_{std::make_shared<typed_work_state<T>>(owner_)};
};

// `void` needs a specialisation, because a promise must not declare both `return_value` and `return_void`.
template <typename T>
struct step_promise : basic_step_promise<T> {
  using basic_step_promise<T>::basic_step_promise;
  void return_value(result<T> outcome) const { this->finish(std::move(outcome)); }
};
template <>
struct step_promise<void> : basic_step_promise<void> {
  using basic_step_promise::basic_step_promise;
  void return_void() const { finish({}); }
};

template <typename Return>
struct promise_for {};
template <>
struct promise_for<void> {
  using promise_type = handler_promise;
};
template <typename T>
struct promise_for<awaitable<T>> {
  using promise_type = step_promise<T>;
};

/// True for the return types of an actor's coroutines: `void` and `awaitable`. Coroutines with other return types
/// belong to other libraries.
template <typename Return>
concept coroutine_return = requires { typename promise_for<Return>::promise_type; };

template <typename T>
inline constexpr bool is_view = false;
template <typename Letter, typename Traits>
inline constexpr bool is_view<std::basic_string_view<Letter, Traits>> = true;
template <typename Item, std::size_t Size>
inline constexpr bool is_view<std::span<Item, Size>> = true;

template <typename Return, typename Parameter>
constexpr auto check_parameter() {
  if constexpr (is_view<std::remove_cv_t<Parameter>>) warn_of_view<Parameter>();
  if constexpr (std::is_void_v<Return> && names_reply<Parameter>) {
    if constexpr (std::is_void_v<typename Parameter::reply>) warn_of_early_answer<Parameter>();
  }
  return true;
}

template <typename Return, typename... Parameters>
struct checked_traits : promise_for<Return> {
  static_assert(!(std::is_reference_v<Parameters> || ...),
                "a coroutine outlives its caller, so it must take all parameters after the context by value");
  static_assert((check_parameter<Return, Parameters>() && ...));
};

/// Produces a readable compile error for a coroutine without a context parameter. It derives from a real promise only
/// to suppress follow-up errors.
template <typename Return>
struct promise_without_context : promise_for<Return>::promise_type {
  static_assert(false,
                "a coroutine of an actor takes the actor's context as its first parameter: (context& self, ...)");
  promise_without_context();
};

}  // namespace muster::actor_kernel

// The fallback for a coroutine without a context parameter. Any other specialisation is more specific and takes
// precedence, so a program's own coroutines are not affected.
template <muster::actor_kernel::coroutine_return Return, typename... Parameters>
struct std::coroutine_traits<Return, Parameters...> {
  using promise_type = muster::actor_kernel::promise_without_context<Return>;
};

template <muster::actor_kernel::coroutine_return Return, typename M, typename... Parameters>
struct std::coroutine_traits<Return, muster::actor_context<M>&, Parameters...>
    : muster::actor_kernel::checked_traits<Return, Parameters...> {};

template <muster::actor_kernel::coroutine_return Return, typename Object, typename M, typename... Parameters>
struct std::coroutine_traits<Return, Object, muster::actor_context<M>&, Parameters...>
    : muster::actor_kernel::checked_traits<Return, Parameters...> {};
