#pragma once

// Tells the compiler how to run a coroutine whose first parameter is an actor's context. Include coroutine.hpp instead
// of this file.

#include <coroutine>
#include <exception>
#include <memory>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/awaitable.hpp"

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

 private:
  std::shared_ptr<work_state> state_;
  coroutine_set::position waiter_;
};

/// A coroutine begins when it is called. Until it ends, it is in its actor's `coroutine_set`.
class basic_promise {
 public:
  // The compiler passes the coroutine's parameters. For a member function or a lambda, the object comes first.
  template <typename M>
  explicit basic_promise(actor_context<M>& self, const auto&...)
      : owner_{self.kernel_cell()}, position_{owner_.coroutines().add()} {}
  template <typename M>
  basic_promise(const auto& /*object*/, actor_context<M>& self, const auto&...) : basic_promise{self} {}
  basic_promise(const basic_promise&) = delete;
  basic_promise& operator=(const basic_promise&) = delete;
  ~basic_promise() { owner_.coroutines().remove(position_); }

  [[nodiscard]] std::suspend_never initial_suspend() const noexcept { return {}; }
  [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }

  template <typename T>
  [[nodiscard]] work_awaiter await_transform(const awaitable<T>& work) const {
    if (!work.state_ || !work.state_->belongs_to(owner_)) {
      throw std::logic_error{"this awaitable was moved from, or belongs to another actor or an earlier instance"};
    }
    return {work.state_, position_};
  }
  template <typename T>
  [[nodiscard]] work_awaiter await_transform(const awaitable<T>&& work) const {
    static_assert(!std::is_same_v<T, T>,
                  "co_await takes a variable, because g++ 12 destroys temporaries in its statement twice: write "
                  "auto answer = self.ask(...); co_await answer; and then read *answer");
    return await_transform(work);
  }

 protected:
  cell& owner_;

 private:
  const coroutine_set::position position_;
};

/// For a coroutine that returns `void`. Its exception goes to the actor's supervision.
class handler_promise : public basic_promise {
 public:
  using basic_promise::basic_promise;

  void get_return_object() const noexcept {}
  void return_void() const noexcept {}
  void unhandled_exception() const { owner_.coroutines().handle_exception(std::current_exception()); }
};

/// For a *step*, a coroutine that returns an `awaitable`. Its exception goes to the coroutine that awaits it.
template <typename T>
class basic_step_promise : public basic_promise {
 public:
  using basic_promise::basic_promise;

  awaitable<T> get_return_object() const noexcept { return awaitable<T>{state_}; }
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

// A promise must not declare both `return_value` and `return_void`.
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

/// Other return types are left to the libraries that define them.
template <typename Return>
concept coroutine_return = requires {
  typename promise_for<Return>::promise_type;
};

template <typename Return, typename... Parameters>
struct checked_traits : promise_for<Return> {
  static_assert(!(std::is_reference_v<Parameters> || ...),
                "a coroutine outlives its caller, so it must take all parameters after the context by value");
};

}  // namespace muster::actor_kernel

template <muster::actor_kernel::coroutine_return Return, typename M, typename... Parameters>
struct std::coroutine_traits<Return, muster::actor_context<M>&, Parameters...>
    : muster::actor_kernel::checked_traits<Return, Parameters...> {};

template <muster::actor_kernel::coroutine_return Return, typename Object, typename M, typename... Parameters>
struct std::coroutine_traits<Return, Object, muster::actor_context<M>&, Parameters...>
    : muster::actor_kernel::checked_traits<Return, Parameters...> {};
