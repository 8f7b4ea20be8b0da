#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/spawn_options.hpp"
#include "muster/actor/work_state.hpp"
#include "muster/base/invariant.hpp"

namespace muster {

namespace actor_kernel {
class basic_promise;
}

/// Work that an actor has started, such as an ask. After `co_await` it holds the outcome: a T or an error.
///
///     auto price = self.ask(prices, quote{"tea"}, 1s);
///     co_await price;
///     if (price) total += *price;
///
/// `co_await` takes only a variable and has no value. That keeps temporaries out of its statement, where g++ 12 would
/// destroy their members twice. Reading the outcome before `co_await` throws `std::logic_error`.
///
/// Copies share the outcome. Only the instance of the actor that has started the work may use them. Dropping them does
/// not cancel the work. A coroutine that returns an `awaitable` can itself be awaited. See
/// docs/actors/guide-coroutines.md.
template <typename T>
class [[nodiscard]] awaitable {
 public:
  /// Internal.
  explicit awaitable(std::shared_ptr<actor_kernel::typed_work_state<T>> state) noexcept : state_{std::move(state)} {}

  [[nodiscard]] result<T>& outcome() const {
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
  [[nodiscard]] const muster::error& error() const {
    MUSTER_INVARIANT(!outcome(), "only work that has failed has an error");
    return outcome().error();
  }

 private:
  friend class actor_kernel::basic_promise;

  std::shared_ptr<actor_kernel::typed_work_state<T>> state_;
};

}  // namespace muster
