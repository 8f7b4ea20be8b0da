#pragma once

#include <exception>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/awaitable.hpp"
#include "muster/actor/request.hpp"

/// A *handler* is a function that takes `(self, message)` or `(message)`, and answers a request by what it returns.
namespace muster {

template <typename M>
class actor_context;

namespace actor_kernel {

/// Fails the ask with the error. If `reply_to` is null or does not belong to an ask, logs the error instead.
void answer_with_error(const cell& handler_cell, const any_ref& reply_to, const error& cause);
/// Fails the ask with `outcome_unknown` and the text of the handler's exception.
void answer_with_exception(const cell& handler_cell, const any_ref& reply_to, const std::exception_ptr& exception);

/// A guard that fails an ask if a stop or restart destroys the handler's coroutine before it has answered. `settle`
/// disarms the guard.
class owed_answer {
 public:
  explicit owed_answer(any_ref reply_to) noexcept : reply_to_{std::move(reply_to)} {}
  owed_answer(owed_answer&& other) noexcept : reply_to_{std::exchange(other.reply_to_, {})} {}
  ~owed_answer();

  void settle() noexcept { reply_to_ = {}; }

 private:
  any_ref reply_to_;
};

template <typename Handler, typename M, typename A>
concept handler_for = (std::is_invocable_v<Handler&, actor_context<M>&, A> || std::is_invocable_v<Handler&, A>);

template <typename Handler, typename M, typename A>
auto invoke_handler(Handler& handler, actor_context<M>& self, A&& message) {
  if constexpr (std::is_invocable_v<Handler&, actor_context<M>&, A>) {
    return handler(self, std::forward<A>(message));
  } else {
    return handler(std::forward<A>(message));
  }
}

template <typename Handler, typename M, typename A>
using returned_by =
    decltype(invoke_handler(std::declval<Handler&>(), std::declval<actor_context<M>&>(), std::declval<A>()));

template <typename T>
inline constexpr bool is_awaitable = false;
template <typename T>
inline constexpr bool is_awaitable<awaitable<T>> = true;

/// True if a handler's return type `Returned` provides a `Reply`, directly or through an `awaitable`.
template <typename Returned, typename Reply>
inline constexpr bool gives_reply = std::is_convertible_v<Returned, result<Reply>>;
template <typename Reply>
inline constexpr bool gives_reply<void, Reply> = std::is_void_v<Reply>;
template <typename Returned, typename Reply>
inline constexpr bool gives_reply<awaitable<Returned>, Reply> = gives_reply<Returned, Reply>;

template <typename Returned, typename Request>
concept answers_reply_to = request_message<Request> && gives_reply<Returned, reply_of<Request>>;

template <typename Awaitable>
struct value_of_awaitable;
template <typename T>
struct value_of_awaitable<awaitable<T>> : std::type_identity<T> {};

/// Sends a handler's answer as a message of type `Sent`. With a null ref, it sends nothing.
template <typename Reply, typename Sent>
struct answer_sender {
  cell* handler_cell;
  actor_ref<Sent> reply_to;

  void send(result<Reply> outcome) const {
    const auto counted = outcome ? request_outcome::handled : request_outcome::error;
    deliver(std::move(outcome), handler_cell->admission().handle_answered(counted));
  }
  /// Unlike `send`, this records nothing in the actor, so any thread may call it.
  void deliver(result<Reply> outcome, [[maybe_unused]] duration queued_time) const {
    if (!outcome) return answer_with_error(*handler_cell, reply_to, outcome.error());
    if constexpr (!is_call_reply<Sent> && std::is_void_v<Reply>) {
      reply_to.tell(Sent{});
    } else if constexpr (!is_call_reply<Sent>) {
      reply_to.tell(Sent(*std::move(outcome)));
    } else if constexpr (std::is_void_v<Reply>) {
      reply_to.tell(Sent{{}, queued_time});
    } else {
      reply_to.tell(Sent{*std::move(outcome), queued_time});
    }
  }

  /// Sends the outcome of `work` when it is done. An exception goes to both the asker and the actor's supervision.
  template <typename T>
  void send_when_done(const awaitable<T>& work) const {
    auto* const state = work.state().get();
    if (state->is_promise) {
      const duration queued_time = handler_cell->admission().handle_answered(request_outcome::handled);
      return state->when_fulfilled(
          [*this, state, queued_time] { deliver(to_reply(*std::move(state->outcome)), queued_time); });
    }
    work_state::when_done(work.state(), [*this, state, owed = owed_answer{reply_to}]() mutable {
      owed.settle();
      if (state->exception) {
        state->is_exception_seen = true;
        answer_with_exception(*handler_cell, reply_to, state->exception);
        return handler_cell->actor_object().coroutines().handle_exception(state->exception);
      }
      send(to_reply(state->take_outcome()));
    });
  }

  template <typename T>
  [[nodiscard]] static result<Reply> to_reply(result<T> outcome) {
    if constexpr (std::is_void_v<T>) {
      return outcome;
    } else {
      if (!outcome) return fail(std::move(outcome).error());
      return *std::move(outcome);
    }
  }
};

template <typename Reply, typename Handler, typename M, typename A, typename Sent>
void handle_and_answer(Handler& handler, actor_context<M>& self, A&& message, actor_ref<Sent> reply_to) {
  using returned = returned_by<Handler, M, A>;
  const answer_sender<Reply, Sent> sender{&self.kernel_cell(), std::move(reply_to)};
  try {
    if constexpr (is_awaitable<returned>) {
      sender.send_when_done(invoke_handler(handler, self, std::forward<A>(message)));
    } else if constexpr (std::is_void_v<returned>) {
      invoke_handler(handler, self, std::forward<A>(message));
      sender.send({});
    } else {
      sender.send(invoke_handler(handler, self, std::forward<A>(message)));
    }
  } catch (...) {
    answer_with_exception(self.kernel_cell(), sender.reply_to, std::current_exception());
    throw;
  }
}

/// Emits a readable compile error if the handler is missing or returns the wrong type. Returns true if it is valid.
template <typename Handler, typename M, typename A>
constexpr bool check_handler() {
  if constexpr (is_call<A>) {
    return true;  // a `call` only wraps a request, whose handler is checked separately
  } else if constexpr (is_variant<A>) {
    return []<typename... As>(std::type_identity<std::variant<As...>>) {
      return (check_handler<Handler, M, As>() && ...);
    }(std::type_identity<A>{});
  } else if constexpr (!handler_for<Handler, M, A>) {
    static_assert(handler_for<Handler, M, A>,
                  "a message type (template argument A) has no handler: an actor needs a public receive(self, message) "
                  "or receive(message) for each type, and a function must take (auto& self, message) or (message)");
    return false;
  } else if constexpr (askable<A>) {
    using returned = returned_by<Handler, M, A>;
    constexpr bool is_right = (request_message<A> && std::is_void_v<returned>) || gives_reply<returned, answer_type<A>>;
    static_assert(is_right,
                  "the handler returns the wrong type: return the request's reply, a muster::result of it, or from a "
                  "coroutine a muster::awaitable of it");
    return is_right;
  } else {
    using returned = returned_by<Handler, M, A>;
    constexpr bool is_right = std::is_void_v<returned> || std::is_same_v<returned, awaitable<void>>;
    static_assert(is_right,
                  "the handler returns a value, but its message declares no reply type: add using reply = TYPE; to the "
                  "message's struct");
    return is_right;
  }
}

/// Passes the message, or the alternative that it holds, to the handler, and sends the answer if there is one.
template <typename Handler, typename M, typename A>
void dispatch(Handler& handler, actor_context<M>& self, A message) {  // NOLINT(*-value-param): others move from it
  if constexpr (is_variant<A>) {
    std::visit([&](auto& content) { dispatch(handler, self, std::move(content)); }, message);
  } else if constexpr (is_call<A>) {
    if (!self.kernel_cell().admission().admit_call(message.time, type_of<decltype(A::content)>, message.reply_to)) {
      return;
    }
    handle_and_answer<answer_type<decltype(A::content)>>(handler, self, std::move(message.content),
                                                         std::move(message.reply_to));
  } else if constexpr (names_reply<A>) {
    handle_and_answer<answer_type<A>>(handler, self, std::move(message), actor_ref<call_reply<A>>{});
  } else if constexpr (std::is_void_v<returned_by<Handler, M, A>>) {
    invoke_handler(handler, self, std::move(message));
  } else if constexpr (request_message<A>) {
    auto reply_to = message.reply_to;
    handle_and_answer<reply_of<A>>(handler, self, std::move(message), std::move(reply_to));
  } else {
    handle_and_answer<void>(handler, self, std::move(message), actor_ref<std::monostate>{});
  }
}

}  // namespace actor_kernel
}  // namespace muster
