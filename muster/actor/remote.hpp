#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/owed_answers.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"

namespace muster {

/// A message for another node. It is valid only during the call to which it is passed.
class outbound_message {
 public:
  outbound_message() = default;
  outbound_message(const outbound_message&) = delete;
  outbound_message& operator=(const outbound_message&) = delete;

  [[nodiscard]] virtual std::string_view name() const = 0;
  virtual void write(byte_writer& out) const = 0;
  /// True if this message must not overtake any earlier message to the same node, not even a large one for another
  /// actor.
  [[nodiscard]] virtual bool is_barrier() const { return false; }
  /// True if even a full mailbox must accept the message, because another queue has already accepted it from its
  /// sender.
  [[nodiscard]] virtual bool has_credit() const { return false; }
  /// The ask's number and deadline if the message is the request of an ask, and otherwise null.
  [[nodiscard]] virtual const actor_kernel::request_record* request() const { return nullptr; }
  /// The sender's trace, or null.
  [[nodiscard]] virtual const actor_kernel::shared_trace* trace() const { return actor_kernel::trace_here().get(); }
  /// The encoded message, if it is already available. Using it instead of `write` saves a copy.
  [[nodiscard]] virtual std::optional<byte_view> encoded() const { return std::nullopt; }

 protected:
  ~outbound_message() = default;
};

/// A watch on a remote actor. The `remote_route` keeps it until the actor is gone or `unwatch` is called.
class death_watch {
 public:
  death_watch(actor_kernel::ref_target_ptr target, actor_kernel::ref_target_ptr watcher) noexcept
      : target_{std::move(target)}, watcher_{std::move(watcher)} {}

  [[nodiscard]] actor_address target() const { return target_->address(); }
  /// Identifies the watcher within its actor system.
  [[nodiscard]] actor_incarnation watcher_number() const noexcept { return watcher_->incarnation(); }
  /// Notifies the watcher that the actor or its node is gone. Any thread may call it, and repeated calls are harmless.
  void notify_terminated() const { watcher_->handle_terminated(target_); }

  friend bool operator==(const death_watch& a, const death_watch& b) {
    return a.watcher_ == b.watcher_ && actor_kernel::is_same_actor(*a.target_, *b.target_);
  }

 private:
  actor_kernel::ref_target_ptr target_;
  actor_kernel::ref_target_ptr watcher_;
};

/// The interface through which an actor system reaches the actors of other nodes. The cluster layer implements it. All
/// calls are thread-safe and none blocks.
class remote_route {
 public:
  remote_route() = default;
  remote_route(const remote_route&) = delete;
  remote_route& operator=(const remote_route&) = delete;
  virtual ~remote_route() = default;

  /// Sends a message, which arrives at most once. Messages from one thread to one actor stay in order. Sends nothing
  /// and fails with `limit_exceeded` if the send queue to the node is full, `invalid_argument` if the message is too
  /// large, or `unavailable` if the node cannot be reached.
  [[nodiscard]] virtual result<void> tell(const actor_address& to, const outbound_message& message) = 0;
  /// False while `tell` may fail with `limit_exceeded`, or while that actor has a backlog of this node's messages.
  [[nodiscard]] bool has_room(const actor_address& to) const { return !backpressure(to); }
  /// Says what a sender must wait for. Returns nothing if there is room.
  [[nodiscard]] virtual std::optional<actor_kernel::wait_key> backpressure(const actor_address& /*to*/) const {
    return std::nullopt;
  }

  /// Calls `subscription.notify_terminated()` when the actor stops, or when its node crashes or is removed. If the
  /// actor is already known to be gone, that call happens immediately. `unwatch` cancels the subscription.
  virtual void watch(const death_watch& subscription) = 0;
  virtual void unwatch(const death_watch& subscription) = 0;

  /// Asks the actor's node to stop it, like `actor_system::stop`.
  virtual void stop(const actor_address& target, stop_when stop_mode) = 0;

  /// Tells other nodes that a local actor has begun or ceased to wait for its restart; see `backoff_table`.
  virtual void announce_backoff(const actor_address& /*actor*/, bool /*waits*/) {}

  /// Tells other nodes to stop sending to this system, which is shutting down. Calls `on_done` once, on any thread,
  /// when those nodes no longer send or a timeout expires. `on_done` may run before this function returns.
  virtual void begin_leave(std::function<void()> on_done) { on_done(); }
  /// Called after the user actors have stopped. Calls `on_done` once, on any thread, when their last messages have
  /// reached their nodes or a timeout expires. `on_done` may run before this function returns.
  virtual void finish_sending(std::function<void()> on_done) { on_done(); }
};

namespace actor_kernel {

/// The path prefix of the refs that `ask` creates to receive the answer (`reply_to`).
inline constexpr std::string_view ask_path_prefix = "/system/ask/";
[[nodiscard]] std::string ask_path(std::uint64_t number);
/// The name of the message that tells a remote asker that this node's copy of its `reply_to` will not be answered (see
/// `remote_target::handle_ref_received`). The message holds the path of the singleton or entity that was asked, which
/// may be empty, and optionally one byte with an `unanswered_reason`.
inline constexpr std::string_view unanswered_name = "muster.unanswered";
/// Why a remote ask gets no answer. On the wire, more fields follow two of the values:
/// - `refused`: the handler's `errc` (one byte), the error message, and the byte 1 if no handler has seen the request.
/// - `beyond_limit`: an error message.
enum class unanswered_reason : std::uint8_t { unsendable, beyond_limit, refused };

/// Tells a remote asker that this copy of its `reply_to` will not be answered. `cause` is not sent if the reason is
/// `unsendable`.
void report_unanswered(const kernel_state& kernel, const actor_address& asker, std::string_view asked_path,
                       std::optional<unanswered_reason> reason, const error& cause = {});

/// The local ref target that represents a remote actor. `typed_remote_target` adds the parts that depend on the message
/// type.
class remote_target : public ref_target {
 public:
  [[nodiscard]] actor_node node() const override { return address_.node; }
  [[nodiscard]] bool is_remote() const noexcept override { return true; }
  [[nodiscard]] const kernel_state& kernel() const noexcept override { return *kernel_; }
  [[nodiscard]] bool is_stopped() const noexcept override { return false; }
  [[nodiscard]] std::optional<wait_key> backpressure() const override;
  [[nodiscard]] bool stands_for_key() const noexcept override;
  void add_watcher(const ref_target_ptr& watcher) override;
  void remove_watcher(const ref_target_ptr& watcher) override;
  void handle_stop(stop_when stop_mode) override;
  void handle_ref_sent() override { discharge(); }
  bool try_fail_ask(const error& cause) override;
  void refuse_call(const error& cause) override;
  ~remote_target() override;

  /// Called when a ref to this ref target arrives in a message. If the ref is the `reply_to` of an `ask`, this process
  /// owes an answer until it sends one or forwards the ref to another node. If the ref is dropped before that, for
  /// example because the asked actor has stopped, the destructor notifies the asker, which then need not wait for its
  /// timeout.
  void handle_ref_received();

 protected:
  remote_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address);
  /// Refuses a message; by default because its type is not `sendable`, and so cannot be encoded for another node.
  [[nodiscard]] tell_outcome refuse(const message_type& type, on_refusal refusal_mode,
                                    tell_outcome outcome = tell_outcome::unsendable);
  [[nodiscard]] tell_outcome send(const outbound_message& message, const message_type& type, on_refusal refusal_mode);

 private:
  /// Records that this process no longer has to answer the remote ask that this ref target represents.
  void discharge() noexcept;

  const std::shared_ptr<kernel_state> kernel_;
  const actor_address address_;
  std::atomic<bool> owes_answer_{false};
  std::optional<owed_answers::position> owed_;  // set if a graceful stop waits for the answer
  std::string asked_path_;
};

}  // namespace actor_kernel
}  // namespace muster
