#pragma once

// Defines the actors that have one handler for each message type. actor.hpp includes this file.

#include <concepts>
#include <memory>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/actor/kernel/handler.hpp"

namespace muster {
namespace actor_kernel {

template <typename... Messages>
struct one_type_for : std::type_identity<std::variant<Messages...>> {};
template <typename Message>
struct one_type_for<Message> : std::type_identity<Message> {};

}  // namespace actor_kernel

/// The base class of an actor that has a public `receive` for each of these message types. They may also be given as
/// one `std::variant`. A missing `receive` does not compile.
///
///     struct account : muster::actor_of<credit, query> {
///       void receive(credit paid) { balance += paid.cents; }
///       int receive(context& self, query) { return balance; }     // `self` is optional
///       int balance{0};
///     };
///
/// To answer a request, `receive` returns the reply, a `result` of it, or an `awaitable` of it. The other functions are
/// those of `actor`.
template <typename... Messages>
class actor_of : public actor_kernel::has_handlers {
 public:
  using message_type = actor_kernel::with_calls<typename actor_kernel::one_type_for<Messages...>::type>;
  using context = actor_context<message_type>;

  actor_of() = default;
  actor_of(const actor_of&) = delete;
  actor_of& operator=(const actor_of&) = delete;
  virtual ~actor_of() = default;

  virtual void on_start(context&) {}
  /// Called when a watched actor has stopped. If `terminated` is one of the message types, `receive` is called instead.
  virtual void on_terminated(context& self, const terminated&) { self.template unhandled<terminated>(); }
  virtual void on_drained(context&) {}
  virtual void on_stop(context&) {}
};

namespace actor_kernel {

/// Wraps an object's `receive` overloads in one callable handler.
template <typename A>
struct receive_of {
  A& object;

  template <typename... Args>
  auto operator()(Args&&... args) const -> decltype(object.receive(std::forward<Args>(args)...)) {
    return object.receive(std::forward<Args>(args)...);
  }
};

/// Adapts a class that derives from `actor_of` to the `actor` interface.
template <typename A>
class object_actor final : public actor<typename A::message_type> {
  using message = typename A::message_type;
  using context = actor_context<message>;

 public:
  template <typename... Args>
  explicit object_actor(std::in_place_t, Args&&... args) : object_(std::forward<Args>(args)...) {}

  void receive(context& self, message content) override {
    receive_of<A> handler{object_};
    if constexpr (check_handler<receive_of<A>, message, message>()) dispatch(handler, self, std::move(content));
  }
  void on_terminated(context& self, const terminated& notice) override {
    if constexpr (accepts_message<message, terminated>) {
      actor<message>::on_terminated(self, notice);
    } else {
      hooks().on_terminated(self, notice);
    }
  }
  void on_start(context& self) override { hooks().on_start(self); }
  void on_drained(context& self) override { hooks().on_drained(self); }
  void on_stop(context& self) override { hooks().on_stop(self); }

 private:
  /// Returns the user's actor as its base class, through which hooks such as `on_start` can be called even if A's
  /// overrides are private.
  [[nodiscard]] auto& hooks() noexcept { return base_of(object_); }
  template <typename... Messages>
  [[nodiscard]] static actor_of<Messages...>& base_of(actor_of<Messages...>& object) noexcept {
    return object;
  }

  A object_;
};

/// An actor that passes every message to one handler function.
template <typename M, typename Handler>
class handler_actor final : public actor<M> {
 public:
  explicit handler_actor(Handler handler) : handler_{std::move(handler)} {}
  void receive(actor_context<M>& self, M message) override {
    if constexpr (check_handler<Handler, M, M>()) dispatch(handler_, self, std::move(message));
  }

 private:
  Handler handler_;
};

/// Creates an instance of a class that derives from either `actor` or `actor_of`.
template <actor_class A, typename... Args>
[[nodiscard]] std::unique_ptr<actor<typename A::message_type>> make_actor(Args&&... args) {
  if constexpr (std::derived_from<A, has_handlers>) {
    return make_as<actor<typename A::message_type>, object_actor<A>>(std::in_place, std::forward<Args>(args)...);
  } else {
    return make_as<actor<typename A::message_type>, A>(std::forward<Args>(args)...);
  }
}

}  // namespace actor_kernel
}  // namespace muster
