#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/message_name.hpp"
#include "muster/base/result.hpp"

namespace muster {

/// How soon an actor obeys a request to stop.
enum class stop_when : std::uint8_t {
  drained,  ///< after the messages that are queued now
  now,      ///< after the current message; queued messages become dead letters
};

namespace actor_kernel {

class cell;
class endpoint;
class kernel_state;
class request_record;
class undecoded_message;
using endpoint_ptr = boost::intrusive_ptr<endpoint>;

/// The immediate outcome of a send. An accepted message is still lost if the actor stops before handling it.
enum class tell_outcome : std::uint8_t {
  accepted,
  full,          ///< the mailbox, or the send queue to the node, is full
  stopped,       ///< the actor has stopped
  unreachable,   ///< the actor's node cannot be reached
  unsendable,    ///< messages of this type cannot leave the process
  too_large,     ///< the message is too large to send to another node
  overloaded,    ///< the request would probably expire before it is answered
  incompatible,  ///< the actor's node runs a release that is too old; see `old_member_refusal`
};
/// Whether a refused message becomes a dead letter or is only reported to the sender.
enum class on_refusal : std::uint8_t { dead_letter, report };
struct send_mode {
  on_refusal refusal{on_refusal::dead_letter};
  request_record* request{nullptr};  ///< set if the message is the request of an ask
};

/// Whether the request of a failed ask may have reached a handler. If it was not delivered, it is safe to retry.
enum class delivery_status : std::uint8_t { unknown, not_delivered };
/// Marks the error as safe to retry if and only if the request was not delivered.
[[nodiscard]] error with_delivery_status(error cause, delivery_status status) noexcept;

/// A function that passes a message to an endpoint. The endpoint must accept type M. The message may be moved from.
template <typename M>
using acceptor = tell_outcome (*)(endpoint&, M&&, send_mode);
using erased_acceptor = void (*)();

/// The target of a ref, such as a local actor (`cell`), an ask that waits for its reply (`pending_ask`), or a remote
/// actor. It is not a network endpoint. All functions are thread-safe.
class endpoint {
 public:
  endpoint(const endpoint&) = delete;
  endpoint& operator=(const endpoint&) = delete;

  [[nodiscard]] const std::string& path() const noexcept { return path_.empty() ? late_path() : path_; }
  [[nodiscard]] actor_incarnation incarnation() const noexcept { return incarnation_; }
  /// The endpoint's node. For a local actor, the result changes when `kernel_state::set_node` is called.
  [[nodiscard]] virtual actor_node node() const = 0;
  [[nodiscard]] virtual bool is_remote() const noexcept { return false; }
  /// The local actor system that created this endpoint.
  [[nodiscard]] virtual const kernel_state& kernel() const noexcept = 0;
  [[nodiscard]] actor_address address() const { return {node(), path(), incarnation_}; }
  [[nodiscard]] std::size_t hash() const noexcept { return hash_; }
  /// Computes the hash of a local endpoint. The incarnation suffices, because it is unique in the actor system.
  [[nodiscard]] static std::size_t local_hash(actor_incarnation number) noexcept {
    return static_cast<std::size_t>(number.value() * 0x9e3779b97f4a7c15U);
  }

  /// Returns the `acceptor` for `type`, or null if this endpoint does not accept that type.
  [[nodiscard]] virtual erased_acceptor find_acceptor(const message_type& type) const noexcept = 0;

  /// Queues an encoded message, and takes ownership unless it rejects the message. Returns `unsendable` if this
  /// endpoint takes no encoded messages, or is a singleton or an entity that does not accept the type. Other receivers
  /// check the type only when the message is decoded. An endpoint that is not an actor, such as an ask, may have the
  /// actor `spare` decode the message.
  [[nodiscard]] virtual tell_outcome offer_undecoded(std::unique_ptr<undecoded_message>& /*message*/, cell& /*spare*/) {
    return tell_outcome::unsendable;
  }
  /// The `cell` in whose mailbox this endpoint's messages wait now, or null.
  [[nodiscard]] virtual endpoint_ptr mailbox_owner() { return nullptr; }
  /// False while a full queue may reject a message, or while a remote actor has a backlog of this node's messages.
  [[nodiscard]] virtual bool has_room() const { return true; }
  /// True for a singleton or an entity. Such an endpoint represents whichever actor currently runs under its key, so it
  /// never stops.
  [[nodiscard]] virtual bool stands_for_key() const noexcept { return false; }
  /// Records the outcome of an ask to this endpoint in the metrics. `failure` is null if the ask was answered.
  virtual void count_ask(const error* /*failure*/) const noexcept {}

  /// The key or name that labels the metrics of a local actor. An actor without metrics uses the label of its nearest
  /// ancestor that has them. Empty if there is none.
  [[nodiscard]] virtual std::string_view measured_key() const noexcept { return {}; }

  /// True if the endpoint is known to have stopped.
  [[nodiscard]] virtual bool is_stopped() const noexcept = 0;
  /// Calls `watcher->handle_terminated(this)` when this endpoint stops, or immediately if it has already stopped.
  /// Adding a watcher twice has no effect.
  virtual void add_watcher(const endpoint_ptr& watcher) = 0;
  virtual void remove_watcher(const endpoint_ptr& watcher) = 0;
  /// Asks the endpoint to stop. Only actors react.
  virtual void handle_stop(stop_when) {}

  /// Called when an endpoint that this one watches has stopped. The call may repeat, and may follow `remove_watcher`.
  virtual void handle_terminated(const endpoint_ptr&) {}
  /// Called when the timer with this number has expired.
  virtual void handle_timer(std::uint64_t) {}

  /// Called when a ref to this endpoint is sent to another node.
  virtual void handle_ref_sent() {}
  /// Called on a `pending_ask` when another node has dropped its ref for the reply (`reply_to`) without answering. The
  /// argument is the path to which that ref had been sent, or empty.
  virtual void handle_unanswered(std::string_view) {}
  /// If this endpoint is the `reply_to` of an ask, fails that ask with the error; otherwise returns false. The asked
  /// actor calls this when the reply type cannot express the error.
  virtual bool try_fail_ask(const error&) { return false; }
  /// If this endpoint is the `reply_to` of an ask, fails that ask with an error that is safe to retry. Called when the
  /// request is rejected before its handler runs.
  virtual void refuse_call(const error&) {}

  /// Creates the first pointer to a new endpoint. No other thread can see it yet, so this avoids an atomic increment.
  template <typename Endpoint>
  [[nodiscard]] static boost::intrusive_ptr<Endpoint> first_pointer(Endpoint* made) noexcept {
    made->references_.store(1, std::memory_order_relaxed);
    return {made, /*add_ref=*/false};
  }

  /// Runs when the last `endpoint_ptr` is released.
  virtual ~endpoint() = default;

 protected:
  endpoint(std::string path, actor_incarnation incarnation, std::size_t hash)
      : path_{std::move(path)}, incarnation_{incarnation}, hash_{hash} {}

 private:
  friend void intrusive_ptr_add_ref(const endpoint* target) noexcept {
    target->references_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const endpoint* target) noexcept {
    if (target->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete target;
  }

  /// Computes the path lazily, for endpoints whose path is seldom read.
  [[nodiscard]] virtual const std::string& late_path() const noexcept { return path_; }

  const std::string path_;
  const actor_incarnation incarnation_;
  const std::size_t hash_;
  mutable std::atomic<std::size_t> references_{0};
};

/// True if both endpoints stand for the same actor.
[[nodiscard]] bool is_same_actor(const endpoint& a, const endpoint& b);

/// Implements `find_acceptor` for an Endpoint with message type M. If `type` describes a type A that is M or an
/// alternative of the variant M, returns `Endpoint::accept<A>`. Otherwise returns null.
template <typename M, typename Endpoint>
[[nodiscard]] erased_acceptor select_acceptor(const message_type& type) noexcept {
  if (is_same_type(type, type_of<M>)) return reinterpret_cast<erased_acceptor>(&Endpoint::template accept<M>);
  if constexpr (is_variant<M>) {
    return [&]<typename... As>(const std::variant<As...>*) {
      erased_acceptor found = nullptr;
      (void)((is_same_type(type, type_of<As>) &&
              (found = reinterpret_cast<erased_acceptor>(&Endpoint::template accept<As>), true)) ||
             ...);
      return found;
    }(static_cast<const M*>(nullptr));
  }
  return nullptr;
}

[[nodiscard]] std::strong_ordering compare_actors(const endpoint& a, const endpoint& b);

/// Describes the limit or rule that prevented a send to `to`. Empty unless the outcome is `full`, `too_large` or
/// `unsendable`.
[[nodiscard]] std::string cause_of(tell_outcome outcome, const endpoint& to);
/// The error for a message that did not fit into the queue of `to` on that actor's own node.
[[nodiscard]] error full_mailbox_error(const endpoint& to);

/// Converts a `tell_outcome` to a result. The error is `limit_exceeded` for `full`, `too_large` and `overloaded`,
/// `unsupported` for `unsendable`, and `unavailable` for the other failures.
[[nodiscard]] result<void> to_result(tell_outcome outcome, const endpoint& to);

}  // namespace actor_kernel
}  // namespace muster
