#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>

#include "muster/actor/kernel/ask_origin.hpp"
#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/timer_key.hpp"
#include "muster/actor/kernel/warnings.hpp"
#include "muster/actor/kernel/watcher_set.hpp"
#include "muster/actor/request.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::actor_kernel {

/// The actor whose turn runs on this thread, or null.
[[nodiscard]] cell* actor_here() noexcept;

/// An *ask* is a request that waits for one answer. The request carries `reply_to`, a ref to which the answer is sent.
/// Any thread may use this object. The ask ends once, at the first of these events:
/// - An answer arrives, the timeout expires, or the actor system stops.
/// - The request is not delivered (a full mailbox, for example), or the target's node is unreachable.
/// - The target has stopped, or is a singleton or an entity, and no copy of `reply_to` is left.
///
/// After the ask has ended, `reply_to` behaves like a ref to a stopped actor: a late answer is a dead letter.
class pending_ask : public ref_target, public short_lived {
 public:
  struct terms {
    duration timeout;
    bool expires;  ///< if true, the receiver drops the request after the timeout
    std::uint8_t depth;
    cell* asker;  ///< the asking actor, or null; must live as long as the ask
  };

  ~pending_ask() override { delete late_path_.load(); }

  [[nodiscard]] actor_node node() const final;
  [[nodiscard]] const kernel_state& kernel() const noexcept final { return kernel_; }
  [[nodiscard]] bool is_stopped() const noexcept final { return has_ended_.load(std::memory_order_acquire); }
  void add_watcher(const ref_target_ptr& watcher) final;
  void remove_watcher(const ref_target_ptr& watcher) final;
  void handle_terminated(const ref_target_ptr& stopped) final;
  void handle_timer(std::uint64_t number) final;
  /// Queues a remote answer for decoding. From then on, an actor's ask cannot time out, however long the actor takes to
  /// decode the answer. An ask from outside an actor can still time out, because every thread that could decode the
  /// answer may be blocked.
  [[nodiscard]] tell_outcome offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& spare) final;

  /// Starts the ask's timeout. The ask may already have ended when this function returns.
  void begin();
  [[nodiscard]] const timer_key& timer() const noexcept { return timer_; }
  [[nodiscard]] request_record& record() const noexcept { return *record_; }
  /// Fails the ask unless its target has accepted the request.
  void handle_sent(tell_outcome outcome);
  /// Fails the ask with this error, unless it has already ended or a remote answer is queued for decoding.
  void fail_with(error cause, delivery_status status = delivery_status::unknown);
  void handle_system_stopped();
  /// True if the target is a remote actor on that node.
  [[nodiscard]] bool targets_node(const actor_node& target_node) const {
    return target_ && target_->is_remote() && target_->node() == target_node;
  }

  /// The actor that was asked, or null if the request went to a null ref.
  [[nodiscard]] const ref_target* target() const noexcept { return target_.get(); }
  /// The local actor that takes the target's messages now, or null. Do not call this under a lock.
  [[nodiscard]] ref_target_ptr receiver() const { return target_ ? target_->mailbox_owner() : nullptr; }
  /// The actor that may be waiting for the answer, or null.
  [[nodiscard]] const cell* waiter() const noexcept { return asker_ != nullptr ? asker_ : caller_.get(); }

  // These functions count the holders of `reply_to`, because any holder may still answer. The holders are the local
  // `reply_target` and each node to which `reply_to` was sent.
  void add_holder() noexcept { holders_.fetch_add(1); }
  void release_holder();
  /// Called when another node has dropped its `reply_to` without answering.
  void handle_unanswered(std::string_view asked_path) final;
  /// Called when a message that contains this ask's `reply_to` could not be delivered to `to`.
  void handle_undelivered(const actor_address& to, const error& cause, delivery_status status);
  /// Records that `reply_to` has come back from another node and is being sent out again. The first send does not call
  /// this function, because the ref then still points to the `reply_target`.
  void handle_ref_sent() final { was_sent_again_ = true; }
  bool try_fail_ask(const error& cause) final {
    fail_with(cause);
    return true;
  }
  void refuse_call(const error& cause) final { fail_with(cause, delivery_status::not_delivered); }

 protected:
  pending_ask(kernel_state& kernel, std::uint64_t number, ref_target_ptr target, const terms& wanted);

  struct forget_ask {
    void operator()(pending_ask* ask) const noexcept;
  };
  /// A guard that keeps an ended ask in the table of open asks until the asker has the result, so that a shutdown waits
  /// for the result's delivery.
  using completion = std::unique_ptr<pending_ask, forget_ask>;
  /// Marks the ask as ended. Only the first caller gets a non-null result, and may complete the ask. The caller must
  /// hold a reference to the ask.
  [[nodiscard]] completion end();
  void count(const error* failure) const noexcept {
    if (target_) target_->count_ask(failure);
  }
  tell_outcome refuse_late_answer(const message_type& type, on_refusal refusal_mode);

 private:
  class answer_signal;

  /// Passes the error to the asker. Runs on the thread that ended the ask.
  virtual void complete(error cause) = 0;
  [[nodiscard]] const std::string& late_path() const noexcept final;
  void end_without_answer();

  kernel_state& kernel_;
  const std::shared_ptr<kernel_state> kernel_owner_;  ///< null if `asker_` keeps the kernel alive
  const ref_target_ptr target_;                       ///< null if the request went to a null ref
  const duration timeout_;
  const request_ptr record_;
  const timer_key timer_;
  cell* const asker_;
  /// The actor or blocking call that has asked without its context, and so may be blocking its thread on a future.
  const boost::intrusive_ptr<cell> caller_{asker_ == nullptr ? actor_here() : nullptr};
  std::atomic<bool> has_ended_{false};
  std::atomic<bool> is_answer_queued_{false};
  std::atomic<std::int64_t> holders_{1};  ///< the holders of `reply_to`; at first only the local `reply_target`
  std::atomic<bool> target_stopped_;
  std::atomic<bool> is_watching_{false};
  /// True if `reply_to` came back from another node and was sent out again. An undelivered message that contains
  /// `reply_to` may then be a later message, and not the original request.
  std::atomic<bool> was_sent_again_{false};
  std::atomic<bool> is_watched_{false};
  mutable std::atomic<const std::string*> late_path_{nullptr};  ///< the path, built on first use; owned by this object
  watcher_set watchers_;
};

/// Clears the "safe to retry" flag of an error that a handler sends as its answer. The flag would mislead the asker,
/// because it describes a request that the handler made, and not the asker's request.
template <typename T>
void forget_delivery_status(T& /*answer*/) noexcept {}
inline void forget_delivery_status(error& answer) noexcept { answer.has_reached_no_handler = false; }
template <typename T>
void forget_delivery_status(result<T>& answer) noexcept {
  if (!answer) forget_delivery_status(answer.error());
}

template <typename Reply, typename Complete>
class typed_ask final : public pending_ask {
 public:
  typed_ask(kernel_state& kernel, std::uint64_t number, ref_target_ptr target, const terms& wanted, Complete complete)
      : pending_ask{kernel, number, std::move(target), wanted}, complete_{std::move(complete)} {}

  template <typename A>
  static tell_outcome accept(ref_target& to, A&& answer, send_mode mode) {
    auto& self = static_cast<typed_ask&>(to);
    // `self` stays valid after `end`: the actor system drops its references, but the sender of the answer still holds
    // one.
    const auto completing = self.end();
    if (!completing) return self.refuse_late_answer(type_of<A>, mode.refusal);
    result<Reply> outcome{std::in_place, Reply(std::forward<A>(answer))};
    forget_delivery_status(*outcome);
    self.count(/*failure=*/nullptr);
    self.complete_(std::move(outcome));
    return tell_outcome::accepted;
  }
  [[nodiscard]] erased_acceptor find_acceptor(const message_type& type) const noexcept override {
    return select_acceptor<Reply, typed_ask>(type);
  }

 private:
  void complete(error cause) override {
    count(&cause);
    complete_(result<Reply>{fail(std::move(cause))});
  }

  Complete complete_;
};

/// The object that `reply_to` points to. It forwards calls to the `pending_ask`, and is destroyed with the last local
/// copy of `reply_to`.
template <typename Reply, typename Ask>
class reply_target final : public ref_target, public short_lived {
 public:
  explicit reply_target(boost::intrusive_ptr<Ask> pending)
      : ref_target{/*path=*/{}, pending->incarnation(), pending->hash()}, ask_{std::move(pending)} {}
  reply_target(const reply_target&) = delete;
  reply_target& operator=(const reply_target&) = delete;
  ~reply_target() override { ask_->release_holder(); }

  template <typename A>
  static tell_outcome accept(ref_target& to, A&& answer, send_mode mode) {
    return Ask::accept(*static_cast<reply_target&>(to).ask_, std::forward<A>(answer), mode);
  }
  [[nodiscard]] erased_acceptor find_acceptor(const message_type& type) const noexcept override {
    return select_acceptor<Reply, reply_target>(type);
  }
  [[nodiscard]] actor_node node() const override { return ask_->node(); }
  [[nodiscard]] const kernel_state& kernel() const noexcept override { return ask_->kernel(); }
  [[nodiscard]] bool is_stopped() const noexcept override { return ask_->is_stopped(); }
  void add_watcher(const ref_target_ptr& watcher) override { ask_->add_watcher(watcher); }
  void remove_watcher(const ref_target_ptr& watcher) override { ask_->remove_watcher(watcher); }
  void handle_ref_sent() override { ask_->add_holder(); }
  bool try_fail_ask(const error& cause) override {
    ask_->fail_with(cause);
    return true;
  }
  void refuse_call(const error& cause) override { ask_->refuse_call(cause); }

 private:
  [[nodiscard]] const std::string& late_path() const noexcept override { return ask_->path(); }

  const boost::intrusive_ptr<Ask> ask_;
};

/// Returns the number for a new ask. It is defined out of line, because `kernel_state` is incomplete in this header.
[[nodiscard]] std::uint64_t next_ask_number(kernel_state& kernel, const cell* asker);

/// Returns the nesting depth (`request_record::depth`) for an ask that this thread makes now. It is 0 outside an actor.
[[nodiscard]] std::uint8_t ask_depth_here() noexcept;

/// Sends `make_request(reply_to)` to `target`, and calls `complete(result<Reply>)` exactly once. `complete` may run on
/// any thread, even before this function returns. `asker` is the actor that asks, if any; `complete` must hold a ref to
/// it.
template <typename Reply, typename Request, typename MakeRequest, typename Complete>
void ask(const std::shared_ptr<kernel_state>& kernel, const actor_ref<Request>& target, MakeRequest&& make_request,
         duration timeout, Complete&& complete, cell* asker = nullptr, std::uint8_t depth = ask_depth_here()) {
  if constexpr (request_message<Request>) {
    if constexpr (!std::is_convertible_v<actor_ref<Reply>, actor_ref<reply_of<Request>>>) {
      warn_of_reply_type<Reply, reply_of<Request>>();
    }
  }
  using ask_type = typed_ask<Reply, std::decay_t<Complete>>;
  auto* const pending = new ask_type{*kernel,
                                     next_ask_number(*kernel, asker),
                                     refs::target(target),
                                     {timeout, /*expires=*/is_call<Request>, depth, asker},
                                     std::forward<Complete>(complete)};
  auto owner = ref_target::first_pointer(pending);
  using reply_to_target = reply_target<Reply, ask_type>;
  const auto reply_to = refs::typed<Reply>(ref_target::first_pointer(new reply_to_target{std::move(owner)}),
                                           &reply_to_target::template accept<Reply>);
  pending->begin();
  if (pending->is_stopped()) return;
  auto request = Request(std::forward<MakeRequest>(make_request)(reply_to));
  if constexpr (is_call<Request>) {
    request.time = pending->record().time;
    pending->record().handled_type = &type_of<decltype(Request::content)>;
  }
  pending->handle_sent(target ? refs::tell(target, std::move(request), {on_refusal::report, &pending->record()})
                              : tell_outcome::stopped);
}

/// Like `ask`, but takes the request itself, which declares a `reply` type or has a `reply_to` (see request.hpp).
template <typename Target, askable Request, typename Complete>
void ask_request(const std::shared_ptr<kernel_state>& kernel, const actor_ref<Target>& target, Request request,
                 // NOLINTNEXTLINE(performance-unnecessary-value-param): `origin` is moved for one kind of request
                 duration timeout, Complete complete, cell* asker = nullptr, ask_origin origin = ask_origin::here()) {
  const std::uint8_t depth = origin.depth;
  using reply = answer_type<Request>;
  if constexpr (request_message<Request>) {
    ask<reply>(kernel, target, with_reply_to(std::move(request)), timeout, std::move(complete), asker, depth);
  } else {
    static_assert(accepts_message<Target, Request>, "the actor does not accept this request");
    const auto callee = target.template as<call<Request>>();
    if (target && !callee) {
      const error cause = unanswerable(*refs::target(target), type_of<Request>);
      return complete(result<reply>{fail(with_delivery_status(cause, delivery_status::not_delivered))});
    }
    origin.handle_call_sent();
    auto unwrap = [complete = std::move(complete),
                   origin = std::move(origin)](result<call_reply<Request>> answer) mutable {
      if (!answer) {
        origin.handle_call_failed(answer.error());
        return complete(result<reply>{fail(std::move(answer).error())});
      }
      origin.handle_call_ended(answer->queued_time);
      if constexpr (std::is_void_v<reply>) {
        complete(result<void>{});
      } else {
        complete(result<reply>{std::in_place, std::move(answer->value)});
      }
    };
    const auto make_call = [&](const auto& reply_to) { return call<Request>{std::move(request), reply_to}; };
    ask<call_reply<Request>>(kernel, callee.value_or(actor_ref<call<Request>>{}), make_call, timeout, std::move(unwrap),
                             asker, depth);
  }
}

/// Something that can be asked in place of a ref, such as a router.
template <typename T>
concept ask_target = requires { typename T::routee_type; };

}  // namespace muster::actor_kernel
