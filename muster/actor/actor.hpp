#pragma once

#include <concepts>
// tidy: allow, because a stop token starts no thread and blocks none
#include <stop_token>
#include <type_traits>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/request.hpp"
#include "muster/actor/spawning.hpp"
#include "muster/base/any_duration.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster {

template <typename M>
class actor_context;
template <typename T>
class awaitable;
class actor_system;
template <typename T>
class group_router;
template <typename T>
class service_key;
struct service_options;

namespace receptionist {
class handle;
}

namespace actor_kernel {
template <typename M>
class typed_cell;
/// Marks the classes that derive from `actor_of`.
struct has_handlers {};

template <typename A, typename M>
concept copyable_alternative_of =
    is_variant<M> && !is_variant<A> && accepts_message<M, A> && std::copy_constructible<A>;
}  // namespace actor_kernel

/// The base class of an actor that handles messages of type M, one at a time. Its state needs no lock: its functions
/// never run concurrently, though they may run on different threads. If the actor makes blocking calls, set
/// `spawn_options::threads`.
///
/// If M is a `std::variant`, the actor accepts each alternative, and its ref converts to an `actor_ref` of any one
/// alternative. An exception from the constructor or from a virtual function below is handled according to the actor's
/// `supervision`.
///
/// `on_start` and `receive` may be coroutines: include coroutine.hpp, and see `awaitable`. An `actor_of` has one
/// `receive` for each message type instead, and answers by `return`.
template <typename M>
class actor {
 public:
  using message_type = M;
  using context = actor_context<M>;

  actor() = default;
  actor(const actor&) = delete;
  actor& operator=(const actor&) = delete;
  virtual ~actor() = default;

  /// Called before the first message, and again after each restart.
  virtual void on_start(context&) {}
  virtual void receive(context& self, M message) = 0;
  /// Called when a watched actor has stopped. By default, `notice` goes to `receive` if M can hold a `terminated`.
  /// Otherwise it becomes a dead letter.
  virtual void on_terminated(context& self, const terminated& notice);
  /// Called once after this actor has requested it with `actor_context::call_when_drained`, normally when the mailbox
  /// has become empty.
  virtual void on_drained(context&) {}
  /// Called once, after the last message and after all children have stopped. A restart destroys this object without
  /// calling `on_stop`, and so does an expired lease of a singleton or an entity. So release resources in the
  /// destructor. It cannot `co_await`, but may call `run_blocking`, and the stop then waits for that call.
  virtual void on_stop(context&) {}
};

/// The operations available to an actor during its *turn*, which is one run of the actor on a thread. Do not keep the
/// context after the actor stops, or use it outside the actor's turns: the calls that change the actor then throw
/// `refused`. Timers, watches, asks and children end when the actor stops or restarts.
template <typename M>
class actor_context : public actor_kernel::spawning<actor_context<M>> {
 public:
  explicit actor_context(actor_kernel::typed_cell<M>& own_cell) noexcept : cell_{own_cell} {}
  actor_context(const actor_context&) = delete;
  actor_context& operator=(const actor_context&) = delete;

  [[nodiscard]] actor_ref<M> self() const;
  [[nodiscard]] const std::string& path() const noexcept;
  /// The actor system that runs this actor.
  [[nodiscard]] actor_system& system() const;
  /// The receptionist of this actor's system. Throws `refused` if none is running. To call this function, include
  /// receptionist.hpp.
  [[nodiscard]] muster::receptionist::handle receptionist() const;
  /// Returns a router for the actors under `key`, as `service_host::service` does. To call these functions, include
  /// service_host.hpp.
  template <typename T>
  [[nodiscard]] group_router<T> service(const service_key<T>& key) const;
  template <typename T>
  [[nodiscard]] group_router<T> service(const service_key<T>& key, service_options options) const;
  [[nodiscard]] instant now() const;
  /// The deadline of the current request, which stays valid after a `co_await`. It is `instant_never` unless the
  /// request declares a `reply` type and was sent with `ask`.
  [[nodiscard]] instant deadline() const noexcept;
  /// The time until `deadline`, for use as the timeout of a nested `ask`. Without a deadline, it is
  /// `default_ask_timeout`.
  [[nodiscard]] duration time_left() const;
  /// Returns a token for cancelling the current work, which any thread may use. A stop is requested at `deadline`, and
  /// when this instance of the actor stops or restarts. If there is no deadline, it is requested as soon as the actor
  /// is asked to stop. A `std::stop_callback` may run on any thread, and must not block.
  [[nodiscard]] std::stop_token get_stop_token() const;
  /// True if this turn runs on the sender's thread, inside `tell` (see `spawn_options::is_brief`).
  [[nodiscard]] bool is_running_inline() const noexcept;
  /// Another name for `is_running_inline`.
  [[nodiscard]] bool is_at_teller() const noexcept { return is_running_inline(); }
  /// Writes to the actor system's log.
  void write(const event& entry) const;

  /// Requests one call of `actor::on_drained`, when the mailbox is empty or after 1,000 more messages, whichever comes
  /// first. Use it to batch work over many messages. A graceful stop makes the call before `on_stop`.
  void call_when_drained();

  /// Stops this actor after the current message. Queued messages become dead letters.
  void stop();
  /// Asks another actor to stop, for example a child.
  void stop(const any_ref& target, stop_when stop_mode = stop_when::drained) const;

  /// Delivers exactly one `terminated` when `target` stops, after all messages that `target` sent to this actor. If
  /// `target` has already stopped or is null, the notice is queued immediately. A second watch of the same actor causes
  /// no second notice.
  void watch(const any_ref& target);
  /// Like the other `watch`, but delivers `notification` instead of `terminated`.
  void watch(const any_ref& target, M notification);
  /// Ends a watch. A notice that is already queued is dropped.
  void unwatch(const any_ref& target);

  /// Delivers the message to this actor once, after `delay`, even if the mailbox is full.
  timer_id after(any_duration delay, M message);
  /// Delivers a copy of the message to this actor after each `period`. If the actor falls behind, it skips the ticks
  /// that it missed. Throws `refused` unless the period is above zero.
  timer_id every(any_duration period, M message)
    requires std::copy_constructible<M>;
  /// Like the other `every`, for an actor with several message types. Only the type of `message` must be copyable; the
  /// other types may be move-only.
  template <actor_kernel::copyable_alternative_of<M> A>
  timer_id every(any_duration period, A message);
  /// Cancels a timer, even if it has expired and its message is already queued. Returns false if the timer was not
  /// pending.
  bool cancel(timer_id id);

  /// Sends `make_request(reply_to)` to `target`, where `reply_to` is a temporary ref for the answer. Calls
  /// `on_reply(result<Reply>)` exactly once, on a turn of this actor, unless this actor fails or stops at once. A
  /// graceful stop waits for the callback, for up to half of the shutdown timeout. The result is the first answer or an
  /// error:
  /// - `timed_out`: no answer came in time.
  /// - `unavailable`: `target` stopped without answering, or its node is unreachable.
  /// - `limit_exceeded`: the mailbox of `target` is full, or `target` is overloaded.
  /// - `conflict`: the stop or restart of `target` waits for this actor.
  ///
  /// Unless `is_safe_to_repeat(error)`, `target` may have handled the request, or may still handle it later.
  template <typename Reply, typename Request, typename MakeRequest, typename OnReply>
  void ask(const actor_ref<Request>& target, MakeRequest&& make_request, any_duration timeout, OnReply&& on_reply);
  /// Like the `ask` above, for a request that declares a `reply` type or has a `reply_to` member.
  template <typename Target, actor_kernel::askable Request, typename OnReply>
  void ask(const actor_ref<Target>& target, Request request, any_duration timeout, OnReply on_reply);
  /// Like the `ask` above, but `target` is a service or another router; see `router::ask`.
  template <actor_kernel::ask_target Router, actor_kernel::askable Request, typename OnReply>
  void ask(const Router& target, Request request, any_duration timeout, OnReply on_reply);

  // The next five functions start work that a coroutine can await. They are defined in coroutine.hpp.

  /// Sends a request that declares a `reply` type or has a `reply_to` member, which this function sets. The result is
  /// the answer, the error that the handler returned, or one of the errors listed for the `ask` that takes a callback.
  template <typename Target, actor_kernel::askable Request>
  awaitable<actor_kernel::answer_type<Request>> ask(const actor_ref<Target>& target, Request request,
                                                    any_duration timeout = default_ask_timeout);
  /// Sends the request to an actor that `target` chooses. `target` is a service or another router; see `router::ask`.
  template <actor_kernel::ask_target Router, actor_kernel::askable Request>
  awaitable<actor_kernel::answer_type<Request>> ask(const Router& target, Request request,
                                                    any_duration timeout = default_ask_timeout);
  /// Asks `target` with the request that `make_request(reply_to)` returns, where `reply_to` is the ref for the answer.
  /// Use this overload if the request has no typed member named `reply_to`.
  template <typename Reply, typename Target, typename MakeRequest>
  awaitable<Reply> ask(const actor_ref<Target>& target, MakeRequest&& make_request, any_duration timeout);
  template <typename Target, actor_kernel::one_way_message<typename Target::message_type> Message,
            deletion_reason Why = actor_kernel::no_reply>
  void ask(const Target&, const Message&, any_duration = {}) = delete;  // the message has no `reply` type
  /// Starts a timer. Awaiting the result suspends the coroutine until `delay` has passed.
  awaitable<void> sleep(any_duration delay);
  /// Calls `function(args...)` on a thread for blocking work. `co_await` rethrows its exception. The call may outlive
  /// the coroutine and the actor's object, so `function` cannot capture, and `args` must not point into the coroutine
  /// or the actor. The actor's stop or restart waits for a running call, as it does for a child. Only a restart that
  /// keeps the old coroutines running (`supervision::spares_coroutines`) does not wait.
  template <typename Function, typename... Args>
  awaitable<std::decay_t<std::invoke_result_t<Function, Args...>>> run_blocking(Function function, Args... args);

  /// Records a dead letter for a message of type T that this actor cannot handle.
  template <typename T>
  void unhandled() const;

  /// Internal: tells `spawn` where in the tree of actors to create this actor's children.
  [[nodiscard]] actor_kernel::spawn_location here() const;
  /// Internal: the run-time state of this actor.
  [[nodiscard]] actor_kernel::cell& kernel_cell() const noexcept { return cell_; }
  /// Internal: like `kernel_cell`, but throws `refused` outside this actor's turn.
  [[nodiscard]] actor_kernel::cell& cell_in_turn() const {
    cell_.check_in_turn();
    return cell_;
  }

 private:
  actor_kernel::typed_cell<M>& cell_;
};

template <typename T>
concept actor_class = requires {
  typename T::message_type;
} && (std::derived_from<T, actor<typename T::message_type>> || std::derived_from<T, actor_kernel::has_handlers>);

}  // namespace muster

#include "muster/actor/kernel/typed_cell.hpp"  // IWYU pragma: export
