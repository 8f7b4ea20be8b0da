#pragma once

// Defines `muster::promise`. Include coroutine.hpp instead of this file.

#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/awaitable.hpp"

namespace muster {

/// Carries one outcome from any thread to the actor that has created it. Like `std::promise`, it can only be moved.
///
///     muster::promise<row> found{self};
///     auto answer = found.get_awaitable();
///     database.query(key, [found = std::move(found)](row result) mutable { found.set_value(std::move(result)); });
///     co_await answer;
///
/// A handler may also keep the promise, and return its awaitable without awaiting it. The actor then goes on with its
/// next message, and the request is answered when the promise is fulfilled, even if the actor has stopped by then.
///
/// A promise that is destroyed unfulfilled fails its awaitable with `unavailable`. It may outlive its actor and the
/// actor system.
template <typename T>
class promise {
 public:
  /// Call it in a turn of the actor. After `timeout`, the promise fails with `timed_out`. Like a timer, the timeout
  /// is cancelled when the actor stops or restarts.
  template <typename M>
  explicit promise(actor_context<M>& self, any_duration timeout = duration::max())
      : state_{std::make_shared<actor_kernel::typed_work_state<T>>(self.cell_in_turn())} {
    actor_kernel::work_state::begin_promise(state_, timeout);
  }
  promise(promise&& other) noexcept = default;
  promise& operator=(promise&& other) noexcept {
    promise replaced{std::move(other)};
    state_.swap(replaced.state_);
    return *this;
  }
  ~promise() {
    if (!state_ || state_->is_fulfilled()) return;
    set_error({errc::unavailable, "the promise was destroyed before it was fulfilled"});
  }

  /// Only the instance of the actor that has created the promise may await the result. Throws `refused` if this object
  /// has been moved from.
  [[nodiscard]] awaitable<T> get_awaitable() const {
    if (!state_) throw refused{{errc::invalid_argument, "this promise has been moved from; call get_awaitable first"}};
    return awaitable<T>{state_};
  }

  // Several threads may call the following functions at once. Only the first call has an effect, and returns true.

  template <typename Value = T>
  bool set_value(Value&& value)
    requires(!std::is_void_v<T>)
  {
    return fulfil(result<T>{std::in_place, std::forward<Value>(value)});
  }
  bool set_value()
    requires std::is_void_v<T>
  {
    return fulfil({});
  }
  bool set_error(error cause) { return fulfil(fail(std::move(cause))); }

 private:
  bool fulfil(result<T> outcome) {
    if (!state_ || !state_->try_claim_promise()) return false;
    state_->outcome.emplace(std::move(outcome));
    actor_kernel::work_state::handle_fulfilled(state_);
    return true;
  }

  std::shared_ptr<actor_kernel::typed_work_state<T>> state_;
};

}  // namespace muster
