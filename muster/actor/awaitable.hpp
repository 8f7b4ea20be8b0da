#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/kernel/work_state.hpp"
#include "muster/actor/spawn_options.hpp"

/// 1 if this compiler supports `co_await self.ask(...)`. It is 0 for g++ 12, which would destroy the members of
/// temporaries in such a statement twice.
#if defined(__clang__) || __GNUC__ >= 13
#define MUSTER_AWAITS_TEMPORARIES 1
#else
#define MUSTER_AWAITS_TEMPORARIES 0
#endif

namespace muster {

/// The value of `co_await self.ask(...)`. As with an `awaitable`, reading a missing value throws `refused`.
template <typename T>
struct awaited : result<T> {
  std::add_lvalue_reference_t<T> operator*() {
    if (!this->has_value()) throw refused{this->error()};
    if constexpr (!std::is_void_v<T>) return this->value();
  }
  std::add_lvalue_reference_t<const T> operator*() const { return *const_cast<awaited&>(*this); }
  [[nodiscard]] T* operator->() { return std::addressof(**this); }
  [[nodiscard]] const T* operator->() const { return std::addressof(**this); }
};

namespace actor_kernel {
class basic_promise;
}

/// Work that an actor has started, such as an ask. After `co_await` it holds the outcome: a T or an error.
///
///     auto price = self.ask(prices, quote{"tea"}, 1s);
///     co_await price;
///     if (price) total += *price;
///
/// With g++ 13 and clang, `auto price = co_await self.ask(...)` works too, and takes the outcome out of the work.
/// `co_await` of a variable has no value. Reading the outcome before `co_await` throws
/// `std::logic_error`.
///
/// Copies share the outcome. Only the instance of the actor that has started the work may use them. Dropping them does
/// not cancel the work. A coroutine that returns an `awaitable` can itself be awaited. See
/// docs/reference/actor-api.md.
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
