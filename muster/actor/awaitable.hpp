#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/kernel/work_state.hpp"
#include "muster/actor/spawn_options.hpp"

/// Always 1: every supported compiler can await a call, as in `co_await self.ask(...)`.
#define MUSTER_AWAITS_TEMPORARIES 1

namespace muster {

/// The value of `co_await self.ask(...)`. As with an `awaitable`, reading a missing value throws `refused`.
template <typename T>
struct awaited : result<T> {
  decltype(auto) operator*(this auto&& self) {
    if (!self.has_value()) throw refused{self.error()};
    return self.value();
  }
  [[nodiscard]] auto* operator->(this auto&& self) { return std::addressof(*self); }
};

namespace actor_kernel {
class basic_promise;
}

/// Work that an actor has started, such as an ask. Awaiting the call gives its outcome: a T or an error.
///
///     auto price = co_await self.ask(prices, quote{"tea"}, 1s);
///     if (price) total += *price;
///
/// To run several calls concurrently, keep them in variables, and then await each one. `co_await` of a variable has no
/// value, and leaves the outcome in the variable. Reading it before `co_await` throws `std::logic_error`.
///
/// Copies share the outcome. Only the instance of the actor that has started the work may use them. Dropping them does
/// not cancel the work. A coroutine that returns an `awaitable` can itself be awaited. See
/// docs/guide/actors.md, under "Coroutines".
template <typename T>
class [[nodiscard]] awaitable {
 public:
  /// Internal: wraps the state of work that has been started.
  explicit awaitable(std::shared_ptr<actor_kernel::typed_work_state<T>> state) noexcept : state_{std::move(state)} {}
  /// Internal: the state that all copies share.
  [[nodiscard]] const std::shared_ptr<actor_kernel::typed_work_state<T>>& state() const noexcept { return state_; }

  [[nodiscard]] result<T>& outcome() const {
    if (!state_) throw refused{{errc::invalid_argument, "this awaitable has been moved from"}};
    state_->check_readable();
    return *state_->outcome;
  }
  [[nodiscard]] explicit operator bool() const { return outcome().has_value(); }
  /// The value. If there is none, throws the error as `refused`.
  std::add_lvalue_reference_t<T> operator*() const {
    if (!outcome()) throw refused{error()};
    if constexpr (!std::is_void_v<T>) return *outcome();
  }
  [[nodiscard]] T* operator->() const { return std::addressof(**this); }
  /// The error with which the work failed. Throws `refused` if the work has succeeded.
  [[nodiscard]] const muster::error& error() const {
    if (outcome()) {
      throw refused{{errc::invalid_argument,
                     "error() was called on an awaitable that has succeeded; check it for failure first"}};
    }
    return outcome().error();
  }

 private:
  friend class actor_kernel::basic_promise;

  std::shared_ptr<actor_kernel::typed_work_state<T>> state_;
};

}  // namespace muster
