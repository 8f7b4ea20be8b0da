#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/kernel/wait_key.hpp"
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
class ref_target;
class kernel_state;
class request_record;
class undecoded_message;
using ref_target_ptr = boost::intrusive_ptr<ref_target>;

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

/// A function that passes a message to a ref target. The ref target must accept type M. The message may be moved from.
template <typename M>
using acceptor = tell_outcome (*)(ref_target&, M&&, send_mode);
using erased_acceptor = void (*)();

/// The target of a ref, such as a local actor (`cell`), an ask that waits for its reply (`pending_ask`), or a remote
/// actor. All functions are thread-safe.
class ref_target {
 public:
  ref_target(const ref_target&) = delete;
  ref_target& operator=(const ref_target&) = delete;

  [[nodiscard]] const std::string& path() const noexcept { return path_.empty() ? late_path() : path_; }
  [[nodiscard]] actor_incarnation incarnation() const noexcept { return incarnation_; }
  /// The ref target's node. For a local actor, the result changes when `kernel_state::set_node` is called.
  [[nodiscard]] virtual actor_node node() const = 0;
  [[nodiscard]] virtual bool is_remote() const noexcept { return false; }
  /// The local actor system that created this ref target.
  [[nodiscard]] virtual const kernel_state& kernel() const noexcept = 0;
  [[nodiscard]] actor_address address() const { return {node(), path(), incarnation_}; }
  [[nodiscard]] std::size_t hash() const noexcept { return hash_; }
  /// Computes the hash of a local ref target. The incarnation suffices, because it is unique in the actor system.
  [[nodiscard]] static std::size_t local_hash(actor_incarnation number) noexcept {
    return static_cast<std::size_t>(number.value() * 0x9e3779b97f4a7c15U);
  }

  /// Returns the `acceptor` for `type`, or null if this ref target does not accept that type.
  [[nodiscard]] virtual erased_acceptor find_acceptor(const message_type& type) const noexcept = 0;

  /// Queues an encoded message, and takes ownership unless it rejects the message. Returns `unsendable` if this
  /// ref target takes no encoded messages, or is a singleton or an entity that does not accept the type. Other
  /// receivers check the type only when the message is decoded. A ref target that is not an actor, such as an ask, may
  /// have the actor `spare` decode the message.
  [[nodiscard]] virtual tell_outcome offer_undecoded(std::unique_ptr<undecoded_message>& /*message*/, cell& /*spare*/) {
    return tell_outcome::unsendable;
  }
  /// The `cell` in whose mailbox this ref target's messages wait now, or null.
  [[nodiscard]] virtual ref_target_ptr mailbox_owner() { return nullptr; }
  /// False while a full queue may reject a message, or while a remote actor has a backlog of this node's messages.
  [[nodiscard]] bool has_room() const { return !backpressure(); }
  /// Says what a sender must wait for. Returns nothing if there is room.
  [[nodiscard]] virtual std::optional<wait_key> backpressure() const { return std::nullopt; }
  /// True for a singleton or an entity. Such a ref target represents whichever actor currently runs under its key, so
  /// it never stops.
  [[nodiscard]] virtual bool stands_for_key() const noexcept { return false; }
  /// Records the outcome of an ask to this ref target in the metrics. `failure` is null if the ask was answered.
  virtual void count_ask(const error* /*failure*/) const noexcept {}

  /// The key or name that labels the metrics of a local actor. An actor without metrics uses the label of its nearest
  /// ancestor that has them. Empty if there is none.
  [[nodiscard]] virtual std::string_view measured_key() const noexcept { return {}; }

  /// True if the ref target is known to have stopped.
  [[nodiscard]] virtual bool is_stopped() const noexcept = 0;
  /// Calls `watcher->handle_terminated(this)` when this ref target stops, or immediately if it has already stopped.
  /// Adding a watcher twice has no effect.
  virtual void add_watcher(const ref_target_ptr& watcher) = 0;
  virtual void remove_watcher(const ref_target_ptr& watcher) = 0;
  /// Asks the ref target to stop. Only actors react.
  virtual void handle_stop(stop_when) {}

  /// Called when a ref target that this one watches has stopped. The call may repeat, and may follow `remove_watcher`.
  virtual void handle_terminated(const ref_target_ptr&) {}
  /// Called when the timer with this number has expired.
  virtual void handle_timer(std::uint64_t) {}

  /// Called when a ref to this ref target is sent to another node.
  virtual void handle_ref_sent() {}
  /// Called on a `pending_ask` when another node has dropped its ref for the reply (`reply_to`) without answering. The
  /// argument is the path to which that ref had been sent, or empty.
  virtual void handle_unanswered(std::string_view) {}
  /// If this ref target is the `reply_to` of an ask, fails that ask with the error; otherwise returns false. The asked
  /// actor calls this when the reply type cannot express the error.
  virtual bool try_fail_ask(const error&) { return false; }
  /// If this ref target is the `reply_to` of an ask, fails that ask with an error that is safe to retry. Called when
  /// the request is rejected before its handler runs.
  virtual void refuse_call(const error&) {}

  /// Creates the first pointer to a new ref target. No other thread can see it yet, so this avoids an atomic increment.
  template <typename Target>
  [[nodiscard]] static boost::intrusive_ptr<Target> first_pointer(Target* made) noexcept {
    made->references_.store(1, std::memory_order_relaxed);
    return {made, /*add_ref=*/false};
  }

  /// Runs when the last `ref_target_ptr` is released.
  virtual ~ref_target() = default;

 protected:
  ref_target(std::string path, actor_incarnation incarnation, std::size_t hash)
      : path_{std::move(path)}, incarnation_{incarnation}, hash_{hash} {}

 private:
  friend void intrusive_ptr_add_ref(const ref_target* target) noexcept {
    target->references_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const ref_target* target) noexcept {
    if (target->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete target;
  }

  /// Computes the path lazily, for ref targets whose path is seldom read.
  [[nodiscard]] virtual const std::string& late_path() const noexcept { return path_; }

  const std::string path_;
  const actor_incarnation incarnation_;
  const std::size_t hash_;
  mutable std::atomic<std::size_t> references_{0};
};

/// True if both ref targets stand for the same actor.
[[nodiscard]] bool is_same_actor(const ref_target& a, const ref_target& b);

/// Implements `find_acceptor` for a Target with message type M. If `type` describes a type A that is M or an
/// alternative of the variant M, returns `Target::accept<A>`. Otherwise returns null.
template <typename M, typename Target>
[[nodiscard]] erased_acceptor select_acceptor(const message_type& type) noexcept {
  if (is_same_type(type, type_of<M>)) return reinterpret_cast<erased_acceptor>(&Target::template accept<M>);
  if constexpr (is_variant<M>) {
    return [&]<typename... As>(const std::variant<As...>*) {
      erased_acceptor found = nullptr;
      (void)((is_same_type(type, type_of<As>) &&
              (found = reinterpret_cast<erased_acceptor>(&Target::template accept<As>), true)) ||
             ...);
      return found;
    }(static_cast<const M*>(nullptr));
  }
  return nullptr;
}

[[nodiscard]] std::strong_ordering compare_actors(const ref_target& a, const ref_target& b);

/// Describes the limit or rule that prevented a send to `to`. Empty unless the outcome is `full`, `too_large` or
/// `unsendable`.
[[nodiscard]] std::string cause_of(tell_outcome outcome, const ref_target& to);
/// The error for a message that did not fit into the queue of `to` on that actor's own node.
[[nodiscard]] error full_mailbox_error(const ref_target& to);

/// Converts a `tell_outcome` to a result. The error is `limit_exceeded` for `full`, `too_large` and `overloaded`,
/// `unsupported` for `unsendable`, and `unavailable` for the other failures.
[[nodiscard]] result<void> to_result(tell_outcome outcome, const ref_target& to);

}  // namespace actor_kernel
}  // namespace muster
