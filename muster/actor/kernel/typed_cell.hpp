#pragma once

// Defines the templates that actor.hpp declares. Include actor.hpp instead of this file.

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/actor/actor_of.hpp"
#include "muster/actor/conflated_ref.hpp"
#include "muster/actor/kernel/arguments.hpp"
#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/handler.hpp"
#include "muster/actor/spawning.hpp"

namespace muster::actor_kernel {

template <typename M>
class typed_cell;

// actor_of.hpp defines these. If a program includes that header first, this file comes before its definitions.
template <typename M, typename Handler>
class handler_actor;
template <actor_class A, typename... Args>
[[nodiscard]] std::unique_ptr<actor<typename A::message_type>> make_actor(Args&&... args);

/// An `envelope` is an entry in a mailbox. This one delivers its message once, by moving it.
template <typename M>
class message_envelope final : public envelope {
 public:
  // Initialise with parentheses: braces could select an initializer_list constructor, which wraps a JSON value in an
  // array.
  explicit message_envelope(M&& message) : message_(std::move(message)) {}

  void deliver(cell& to) override;
  [[nodiscard]] const message_type* type() const noexcept override { return &held_type(message_); }

 private:
  M message_;
};

/// Delivers a copy of its message at each tick of a periodic timer. A is M or one of its alternatives.
template <typename M, typename A>
class repeated_envelope final : public envelope {
 public:
  explicit repeated_envelope(A message) : message_(std::move(message)) {}
  void deliver(cell& to) override;
  [[nodiscard]] const message_type* type() const noexcept override { return &held_type(message_); }

 private:
  const A message_;
};

/// Delivers the newest message of a `conflated_ref<A>` to an actor with message type M. That ref keeps the message in a
/// *slot*, where a newer message can replace it, and queues only a *token* that points to the slot.
template <typename M, typename A>
class slot_envelope final : public envelope {
 public:
  explicit slot_envelope(slot_token<A>&& token) noexcept : token_{std::move(token)} {}
  void deliver(cell& to) override;
  [[nodiscard]] const message_type* type() const noexcept override { return &type_of<slot_token<A>>; }

 private:
  slot_token<A> token_;
};

/// Calls a function when the actor takes this envelope from its mailbox. The call is skipped if the actor has meanwhile
/// stopped or restarted. `origin` comes from `actor_object::expect_callback`.
template <typename Function>
class call_envelope final : public envelope {
 public:
  call_envelope(work_context origin, Function function) : origin_{std::move(origin)}, function_{std::move(function)} {}
  void deliver(cell& to) override {
    if (to.actor_object().try_continue(origin_)) function_();
  }
  /// A callback is accepted work, so a draining actor runs it. It still waits for coroutines, as a message does.
  [[nodiscard]] bool overtakes(const cell& to) const noexcept override { return !to.actor_object().holds_back(); }

 private:
  const work_context origin_;
  Function function_;
};

/// Returns a function that any thread may call with the result of an ask. It calls `on_reply` in a turn of `asker`.
template <typename Reply, typename OnReply>
[[nodiscard]] auto answer_in_turn(cell& asker, OnReply on_reply) {
  return [to = boost::intrusive_ptr<cell>{&asker}, origin = asker.actor_object().expect_callback(),
          on_reply = std::move(on_reply)](result<Reply> answer) mutable {
    auto call = [on_reply = std::move(on_reply), answer = std::move(answer)]() mutable {
      std::invoke(on_reply, std::move(answer));
    };
    to->signal(make_envelope<call_envelope<decltype(call)>>(origin, std::move(call)));
  };
}

/// The `cell` (mailbox and run-time state) of an actor that takes messages of type M.
template <typename M>
class typed_cell final : public cell {
 public:
  typed_cell(init_args&& args, std::unique_ptr<instance_factory<M>> factory)
      : cell{std::move(args)}, factory_{std::move(factory)}, context_{*this} {}

  template <typename A>
  static tell_outcome accept(ref_target& to, A&& message, send_mode mode) {
    auto& self = static_cast<typed_cell&>(to);
    if constexpr (std::is_same_v<A, M>) {
      return self.template post<message_envelope<M>>(type_of<A>, mode, std::forward<A>(message));
    } else {
      return self.template post<message_envelope<M>>(type_of<A>, mode, widen<M>(std::forward<A>(message)));
    }
  }
  template <typename A>
  static tell_outcome accept_token(ref_target& to, slot_token<A>&& token, send_mode mode) {
    // Even a full mailbox takes the token. A slot has only one, and no later message may come to make up for its loss.
    auto& self = static_cast<typed_cell&>(to);
    (void)self.admission().take_place();
    return self.push(make_envelope<slot_envelope<M, A>>(std::move(token)), mode);
  }

  [[nodiscard]] erased_acceptor find_acceptor(const message_type& type) const noexcept override {
    if (const auto found = select_acceptor<M, typed_cell>(type)) return found;
    if (is_same_type(type, type_of<slot_token<M>>)) {
      return reinterpret_cast<erased_acceptor>(&typed_cell::template accept_token<M>);
    }
    if constexpr (is_variant<M>) return find_token_acceptor(type, static_cast<const M*>(nullptr));
    return nullptr;
  }

  /// Passes a message to the user's actor object, which must exist. Call it only within `cell::run`.
  void receive(M&& message) { object().receive(context_, std::move(message)); }

  using cell::publish_unhandled;

 private:
  template <typename... As>
  [[nodiscard]] static erased_acceptor find_token_acceptor(const message_type& type,
                                                           const std::variant<As...>*) noexcept {
    erased_acceptor found = nullptr;
    (void)((is_same_type(type, type_of<slot_token<As>>) &&
            (found = reinterpret_cast<erased_acceptor>(&typed_cell::template accept_token<As>), true)) ||
           ...);
    return found;
  }

  void make_instance() override {
    actor_object().set_object({factory_->make().release(), [](void* made) { delete static_cast<actor<M>*>(made); }});
    object().on_start(context_);
  }
  void call_on_stop() override { object().on_stop(context_); }
  void call_on_drained() override { object().on_drained(context_); }
  void call_on_terminated(terminated notice) override { object().on_terminated(context_, notice); }
  void drop_factory() noexcept override { factory_.reset(); }
  [[nodiscard]] actor<M>& object() const noexcept { return *static_cast<actor<M>*>(actor_object().object()); }

  std::unique_ptr<instance_factory<M>> factory_;
  actor_context<M> context_;
};

template <typename M>
void message_envelope<M>::deliver(cell& to) {
  static_cast<typed_cell<M>&>(to).receive(std::move(message_));
}

template <typename M, typename A>
void repeated_envelope<M, A>::deliver(cell& to) {
  static_cast<typed_cell<M>&>(to).receive(widen<M>(A(message_)));
}

template <typename M, typename A>
void slot_envelope<M, A>::deliver(cell& to) {
  if (const auto newest = token_.take()) static_cast<typed_cell<M>&>(to).receive(widen<M>(std::move(*newest)));
}

/// Returns the actor system that runs the actor. Throws `refused` if that system has stopped.
[[nodiscard]] actor_system& system_of(const cell& actor);

template <typename M, typename A>
timer_id start_periodic_timer(cell& owner, duration period, A message) {
  if (period <= duration{0}) {
    throw refused{{errc::invalid_argument, "the period of a repeating timer must be above zero"}};
  }
  return owner.actor_object().set_timer(/*delay=*/period, period,
                                        make_envelope<repeated_envelope<M, A>>(std::move(message)));
}

[[nodiscard]] spawn_location location_of_children(cell& parent);
/// Checks the options, and chooses a new actor's path and incarnation (a number that is unique in the actor system).
[[nodiscard]] result<cell::init_args> prepare_spawn(const spawn_location& location, const spawn_options& options,
                                                    std::string_view actor_type, bool can_restart);
/// Adds the new actor to the actor system under its path, and starts it.
[[nodiscard]] result<void> add_and_start(const boost::intrusive_ptr<cell>& new_cell, cell* parent);
/// The part of `spawn_at` that does not depend on the message type, and so is compiled only once.
[[nodiscard]] result<ref_target_ptr> spawn_cell(const spawn_location& location, const spawn_options& options,
                                                std::string_view actor_type, bool can_restart,
                                                const std::function<cell*(cell::init_args&&)>& make_cell);

template <typename M>
result<actor_ref<M>> spawn_at(const spawn_location& location, const spawn_options& options, std::string_view actor_type,
                              std::unique_ptr<instance_factory<M>> factory) {
  auto started = spawn_cell(
      location, options, actor_type, factory->can_restart(),
      [&](cell::init_args&& args) -> cell* { return new typed_cell<M>{std::move(args), std::move(factory)}; });
  if (!started) return fail(std::move(started).error());
  return refs::typed<M>(*std::move(started), &typed_cell<M>::template accept<M>);
}

/// Creates an instance from the results of `store_arguments`. It moves from those that are not const.
template <typename A>
inline constexpr auto make_from_stored = [](auto&... stored) { return make_actor<A>(argument_of(stored)...); };

/// Creates instances of the class A, each from the same constructor arguments; see `store_arguments`.
template <typename A, typename... Args>
class typed_instance_factory final : public instance_factory<typename A::message_type> {
 public:
  explicit typed_instance_factory(std::in_place_t, Args&&... args)
      : arguments_(store_arguments<A>(std::forward<Args>(args)...)) {}

  [[nodiscard]] std::unique_ptr<actor<typename A::message_type>> make() override {
    if constexpr (is_copyable) {
      return std::apply(make_from_stored<A>, copies_.emplace(std::as_const(arguments_)));
    } else {
      return std::apply(make_from_stored<A>, arguments_);
    }
  }
  [[nodiscard]] bool can_restart() const noexcept override { return is_copyable; }

 private:
  using stored_arguments = decltype(store_arguments<A>(std::declval<Args>()...));
  static constexpr bool is_copyable = std::is_copy_constructible_v<stored_arguments>;

  stored_arguments arguments_;
  // The arguments of the current instance. They outlive it, because its constructor may keep references to them.
  std::optional<stored_arguments> copies_;
};

/// An actor that calls one function for each message. Unlike a `handler_actor`, it passes a variant on whole, and
/// ignores a result that is neither an answer nor an `awaitable`. Programs of earlier releases rely on both.
template <typename M, typename Function>
class function_actor final : public actor<M> {
 public:
  explicit function_actor(Function function) : call_{std::move(function)} {}
  void receive(actor_context<M>& self, M message) override {
    if constexpr (std::is_void_v<returned>) {
      call_(self, std::move(message));
    } else if constexpr (is_variant<M>) {
      std::visit([&](const auto& content) { call_and_answer(self, message, content); }, message);
    } else {
      call_and_answer(self, message, message);
    }
  }

 private:
  struct caller {
    Function function;

    decltype(auto) operator()(actor_context<M>& self, M&& message) {
      if constexpr (std::is_invocable_v<Function&, actor_context<M>&, M>) {
        return std::invoke(function, self, std::move(message));
      } else {
        return std::invoke(function, std::move(message));
      }
    }
  };
  using returned = std::remove_cvref_t<std::invoke_result_t<caller&, actor_context<M>&, M>>;

  template <typename A>
  void call_and_answer(actor_context<M>& self, M& message, const A& content) {
    if constexpr (answers_reply_to<returned, A>) {
      handle_and_answer<reply_of<A>>(call_, self, std::move(message), content.reply_to);
    } else if constexpr (is_awaitable<returned>) {
      using value = typename value_of_awaitable<returned>::type;
      using unsent = std::conditional_t<std::is_void_v<value>, std::monostate, value>;
      handle_and_answer<value>(call_, self, std::move(message), actor_ref<unsent>{});
    } else {
      static_cast<void>(call_(self, std::move(message)));
    }
  }

  caller call_;
};

/// True if `spawn<M>(name, function)` makes an actor that answers by `return`. Earlier releases ignored the return
/// value, even if M happened to have a member type `reply`. To keep such programs compiling, a function that returns
/// `void` does not answer, unless the reply is `void` too.
template <typename M, typename Function>
consteval bool answers_calls() {
  if constexpr (std::is_same_v<with_calls<M>, M> || is_variant<M>) {
    return false;
  } else if constexpr (std::is_void_v<answer_type<M>> || !handler_for<Function, M, M>) {
    return true;
  } else {
    return !std::is_void_v<returned_by<Function, M, M>>;
  }
}

template <typename A, typename... Args>
result<actor_ref<typename A::message_type>> spawn_class_at(const spawn_location& location, const spawn_options& options,
                                                           std::string_view actor_type, Args&&... args) {
  using message = typename A::message_type;
  using factory = typed_instance_factory<A, Args...>;
  return spawn_at<message>(location, options, actor_type,
                           make_as<instance_factory<message>, factory>(std::in_place, std::forward<Args>(args)...));
}

template <typename Derived>
template <typename T, typename... Args>
auto spawning<Derived>::start(const spawn_location& location, const spawn_options& options, Args&&... args) {
  // Each branch with a failing `static_assert` still returns the right type, so that the compiler reports no further
  // errors.
  if constexpr (actor_class<T>) {
    if constexpr (made_from<T, std::decay_t<Args>...>) {
      return spawn_class_at<T>(location, options, compiler_name<T>(), std::forward<Args>(args)...);
    } else {
      static_assert(!std::is_abstract_v<T>, "an actor's class must override receive(context&, Message)");
      static_assert(
          std::is_abstract_v<T>,
          "the arguments of spawn() after the name must match a public constructor of the actor's class, which "
          "gets copies of them");
      return result<actor_ref<typename T::message_type>>{};
    }
  } else if constexpr (sizeof...(Args) != 1) {
    static_assert(sizeof...(Args) == 1,
                  "use spawn<ActorClass>(name, constructor arguments) or spawn<Message>(name, function)");
    return result<actor_ref<T>>{};
  } else if constexpr (answers_calls<T, std::decay_t<Args>...>()) {
    return spawn_class_at<handler_actor<with_calls<T>, std::decay_t<Args>...>>(location, options, type_of<T>.log_name,
                                                                               std::forward<Args>(args)...);
  } else if constexpr ((handler_for<std::decay_t<Args>, T, T> && ...)) {
    return spawn_class_at<function_actor<T, std::decay_t<Args>...>>(location, options, type_of<T>.log_name,
                                                                    std::forward<Args>(args)...);
  } else {
    static_assert(false, "the function of an actor must take (self, message) or (message)");
    return result<actor_ref<T>>{};
  }
}

}  // namespace muster::actor_kernel

namespace muster {

template <typename M>
void actor<M>::on_terminated(context& self, const terminated& notice) {
  if constexpr (actor_kernel::accepts_message<M, terminated>) {
    receive(self, actor_kernel::widen<M>(terminated{notice}));
  } else {
    self.template unhandled<terminated>();
  }
}

template <typename M>
actor_ref<M> actor_context<M>::self() const {
  return actor_kernel::refs::typed<M>(actor_kernel::ref_target_ptr{&cell_},
                                      &actor_kernel::typed_cell<M>::template accept<M>);
}

template <typename M>
const std::string& actor_context<M>::path() const noexcept {
  return cell_.path();
}

template <typename M>
actor_system& actor_context<M>::system() const {
  return actor_kernel::system_of(cell_);
}

template <typename M>
instant actor_context<M>::now() const {
  return cell_.now();
}

template <typename M>
instant actor_context<M>::deadline() const noexcept {
  return cell_.work().deadline();
}

template <typename M>
duration actor_context<M>::time_left() const {
  if (deadline() == instant_never) return default_ask_timeout;
  const duration left = deadline() - now();
  return left > duration{0} ? left : duration{0};
}

template <typename M>
std::stop_token actor_context<M>::get_stop_token() const {
  return cell_in_turn().actor_object().cancellation().token_of(cell_);
}

template <typename M>
bool actor_context<M>::is_running_inline() const noexcept {
  return cell_.is_running_inline();
}

template <typename M>
void actor_context<M>::write(const event& entry) const {
  cell_.write(entry);
}

template <typename M>
void actor_context<M>::call_when_drained() {
  cell_in_turn().call_when_drained();
}

template <typename M>
void actor_context<M>::stop() {
  cell_in_turn().life().quit();
}

template <typename M>
void actor_context<M>::stop(const any_ref& target, stop_when stop_mode) const {
  if (target) actor_kernel::refs::target(target)->handle_stop(stop_mode);
}

template <typename M>
void actor_context<M>::watch(const any_ref& target) {
  cell_in_turn().actor_object().watch(target, /*notification=*/nullptr);
}

template <typename M>
void actor_context<M>::watch(const any_ref& target, M notification) {
  cell_in_turn().actor_object().watch(
      target, actor_kernel::make_envelope<actor_kernel::message_envelope<M>>(std::move(notification)));
}

template <typename M>
void actor_context<M>::unwatch(const any_ref& target) {
  cell_in_turn().actor_object().unwatch(target);
}

template <typename M>
timer_id actor_context<M>::after(any_duration delay, M message) {
  return cell_in_turn().actor_object().set_timer(
      delay, /*period=*/duration{0},
      actor_kernel::make_envelope<actor_kernel::message_envelope<M>>(std::move(message)));
}

template <typename M>
timer_id actor_context<M>::every(any_duration period, M message)
  requires std::copy_constructible<M>
{
  return actor_kernel::start_periodic_timer<M>(cell_in_turn(), period, std::move(message));
}

template <typename M>
template <actor_kernel::copyable_alternative_of<M> A>
timer_id actor_context<M>::every(any_duration period, A message) {
  return actor_kernel::start_periodic_timer<M>(cell_in_turn(), period, std::move(message));
}

template <typename M>
bool actor_context<M>::cancel(timer_id id) {
  return cell_in_turn().actor_object().cancel_timer(id);
}

template <typename M>
template <typename Reply, typename Request, typename MakeRequest, typename OnReply>
void actor_context<M>::ask(const actor_ref<Request>& target, MakeRequest&& make_request, any_duration timeout,
                           OnReply&& on_reply) {
  actor_kernel::ask<Reply>(cell_.shared_kernel(), target, std::forward<MakeRequest>(make_request), timeout,
                           actor_kernel::answer_in_turn<Reply>(cell_in_turn(), std::forward<OnReply>(on_reply)),
                           &cell_);
}

template <typename M>
template <typename Target, actor_kernel::askable Request, typename OnReply>
void actor_context<M>::ask(const actor_ref<Target>& target, Request request, any_duration timeout, OnReply on_reply) {
  auto complete = actor_kernel::answer_in_turn<actor_kernel::answer_type<Request>>(cell_in_turn(), std::move(on_reply));
  actor_kernel::ask_request(cell_.shared_kernel(), target, std::move(request), timeout, std::move(complete), &cell_);
}

template <typename M>
template <actor_kernel::ask_target Router, actor_kernel::askable Request, typename OnReply>
void actor_context<M>::ask(const Router& target, Request request, any_duration timeout, OnReply on_reply) {
  auto complete = actor_kernel::answer_in_turn<actor_kernel::answer_type<Request>>(cell_in_turn(), std::move(on_reply));
  target.start_ask(std::move(request), timeout, std::move(complete), &cell_);
}

template <typename M>
template <typename T>
void actor_context<M>::unhandled() const {
  cell_.publish_unhandled(actor_kernel::type_of<T>);
}

template <typename M>
actor_kernel::spawn_location actor_context<M>::here() const {
  return actor_kernel::location_of_children(cell_in_turn());
}

}  // namespace muster
