#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/kernel/process_state.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/invariant.hpp"

namespace muster {

namespace actor_kernel {
struct refs;

/// True if the ref target's actor system was made before a `fork` of which this process is the child. The first refusal
/// is logged to standard error, because `tell` cannot report it.
[[nodiscard]] bool refuses_after_fork(const ref_target& to);
}  // namespace actor_kernel

/// An untyped actor ref, which can be compared, printed, watched and stopped. A default-constructed ref is null. Null
/// refs are equal to each other and sort first.
///
/// A copy costs one atomic increment. A ref may outlive its actor and the actor system. Two refs are equal if their
/// addresses are equal. Each new actor at a path gets a new address, so a ref to a stopped actor never reaches a later
/// actor at the same path.
class any_ref {
 public:
  any_ref() noexcept = default;

  [[nodiscard]] explicit operator bool() const noexcept { return target_ != nullptr; }
  /// The actor's path, such as "/user/api", or "(null)" for a null ref.
  [[nodiscard]] const std::string& path() const noexcept;
  /// The actor's unique address; empty for a null ref.
  [[nodiscard]] actor_address address() const { return target_ ? target_->address() : actor_address{}; }
  /// True if the actor is on another node.
  [[nodiscard]] bool is_remote() const noexcept { return target_ && target_->is_remote(); }
  /// True for a stopped local actor and for a null ref. Always false for a remote actor: watch it to find out when it
  /// stops.
  [[nodiscard]] bool is_stopped() const noexcept { return !target_ || target_->is_stopped(); }
  /// False while the actor's mailbox, or the send queue to its node, may reject a message. Also false while a remote
  /// actor has a backlog of messages from this node. See room.hpp.
  [[nodiscard]] bool has_room() const { return !target_ || target_->has_room(); }

  friend bool operator==(const any_ref& a, const any_ref& b) {
    return a.target_ == b.target_ || (a.target_ && b.target_ && actor_kernel::is_same_actor(*a.target_, *b.target_));
  }
  friend std::strong_ordering operator<=>(const any_ref& a, const any_ref& b) {
    if (!a.target_ || !b.target_) return static_cast<bool>(a.target_) <=> static_cast<bool>(b.target_);
    return actor_kernel::compare_actors(*a.target_, *b.target_);
  }
  [[nodiscard]] std::size_t hash() const noexcept { return target_ ? target_->hash() : 0; }
  /// Prints the path, as fmt does.
  friend std::ostream& operator<<(std::ostream& out, printing::streamed<any_ref> ref);
  /// The hash function that Boost's containers use.
  friend std::size_t hash_value(const any_ref& ref) noexcept { return ref.hash(); }

 protected:
  friend struct actor_kernel::refs;
  explicit any_ref(actor_kernel::ref_target_ptr target, actor_kernel::erased_acceptor accept_message = nullptr) noexcept
      : target_{std::move(target)}, acceptor_{accept_message} {}

  actor_kernel::ref_target_ptr target_;
  /// The function that `actor_ref<M>` calls to pass a message to `target_`. Comparisons ignore it. It is in this base
  /// class so that copying an `actor_ref` to an `any_ref` loses no member (no object slicing).
  actor_kernel::erased_acceptor acceptor_{nullptr};
};

template <typename M>
class actor_ref;

namespace actor_kernel {

template <typename M>
tell_outcome accept_by_alternative(ref_target& to, M&& message, send_mode mode);

/// Returns the function that passes messages of type M to `target`, or null if `target` does not accept them. M may
/// also be a variant of several types that the actor accepts. Such a message is unpacked and sent as the alternative
/// that it holds.
template <typename M>
[[nodiscard]] acceptor<M> acceptor_of(const ref_target& target) noexcept {
  if (const erased_acceptor found = target.find_acceptor(type_of<M>)) return reinterpret_cast<acceptor<M>>(found);
  if constexpr (is_variant<M>) {
    const bool accepts_all = []<typename... As>(const ref_target& to, const std::variant<As...>*) {
      return ((to.find_acceptor(type_of<As>) != nullptr) && ...);
    }(target, static_cast<const M*>(nullptr));
    if (accepts_all) return &accept_by_alternative<M>;
  }
  return nullptr;
}

template <typename M>
tell_outcome accept_by_alternative(ref_target& to, M&& message, send_mode mode) {
  return std::visit(
      [&]<typename A>(A&& alternative) {
        return acceptor_of<std::remove_cvref_t<A>>(to)(to, std::forward<A>(alternative), mode);
      },
      std::forward<M>(message));
}

/// Gives the actor library access to the non-public members of refs.
struct refs {
  [[nodiscard]] static const ref_target_ptr& target(const any_ref& ref) noexcept { return ref.target_; }
  [[nodiscard]] static any_ref any(ref_target_ptr target) noexcept { return any_ref{std::move(target)}; }
  template <typename M>
  [[nodiscard]] static actor_ref<M> typed(ref_target_ptr target, acceptor<M> accept_message) noexcept {
    return actor_ref<M>{std::move(target), accept_message};
  }
  /// Like `actor_ref::tell`, and returns the outcome. The ref must not be null.
  template <typename M>
  static tell_outcome tell(const actor_ref<M>& ref, std::type_identity_t<M>&& message, send_mode mode = {}) {
    const bool is_child = fork_count.load(std::memory_order_relaxed) != 0;
    if (is_child && refuses_after_fork(*ref.target_)) return tell_outcome::stopped;
    return ref.typed_acceptor()(*ref.target_, std::move(message), mode);
  }
};

}  // namespace actor_kernel

/// A ref to an actor that accepts messages of type M. If the actor's own message type is a `std::variant`, M may also
/// be one of its alternatives, or a variant of some of them.
///
/// Messages from one sender to one actor arrive in order, and at most once. Sending never blocks.
template <typename M>
class actor_ref : public any_ref {
 public:
  using message_type = M;

  actor_ref() noexcept = default;

  template <typename N>
    requires(!std::same_as<N, M> && actor_kernel::accepts_message<N, M>)
  // Implicit on purpose: a ref that accepts more types can be used where fewer are needed.
  actor_ref(const actor_ref<N>& wider)  // NOLINT(google-explicit-constructor)
      : actor_ref{actor_kernel::refs::target(wider),
                  wider ? actor_kernel::acceptor_of<M>(*actor_kernel::refs::target(wider)) : nullptr} {
    MUSTER_INVARIANT(!target_ || acceptor_ != nullptr, "an actor that accepts a variant accepts its alternatives");
  }

  /// Moves the message into the actor's mailbox; a local message is never serialised. If the actor has stopped or its
  /// mailbox is full, the message becomes a dead letter. Does nothing on a null ref.
  void tell(M&& message) const {
    if (target_) (void)actor_kernel::refs::tell(*this, std::move(message));
  }
  /// Sends a copy. This is a template so that M may be incomplete, as in `struct ping { actor_ref<ping> reply_to; }`.
  template <std::same_as<M> N>
    requires std::copy_constructible<N>
  void tell(const N& message) const {
    if (target_) tell(M(message));
  }
  /// Sends the message with `trace` instead of `current_trace()`.
  void tell(const std::optional<trace_context>& trace, M message) const {
    const trace_scope traced{trace};
    tell(std::move(message));
  }

  /// Like `tell`, but returns an error instead of making a dead letter: `unavailable` (stopped or unreachable),
  /// `limit_exceeded` (mailbox full, or message too large to send to another node), `unsupported` (this message type
  /// cannot be sent to another node) or `invalid_argument` (null ref).
  [[nodiscard]] result<void> try_tell(M message) const {  // NOLINT(performance-unnecessary-value-param): it is moved
    if (!target_) return fail(errc::invalid_argument, "cannot send a message to a null ref");
    return actor_kernel::to_result(
        actor_kernel::refs::tell(*this, std::move(message), {actor_kernel::on_refusal::report}), *target_);
  }

  /// Returns a ref for messages of type N if the actor accepts them. The check happens at run time.
  template <typename N>
  [[nodiscard]] std::optional<actor_ref<N>> as() const {
    if (!target_) return std::nullopt;
    const auto found = actor_kernel::acceptor_of<N>(*target_);
    return found ? std::optional{actor_kernel::refs::typed<N>(target_, found)} : std::nullopt;
  }

 private:
  friend struct actor_kernel::refs;
  actor_ref(actor_kernel::ref_target_ptr target, actor_kernel::acceptor<M> accept_function) noexcept
      : any_ref{std::move(target), reinterpret_cast<actor_kernel::erased_acceptor>(accept_function)} {}

  [[nodiscard]] actor_kernel::acceptor<M> typed_acceptor() const noexcept {
    return reinterpret_cast<actor_kernel::acceptor<M>>(acceptor_);
  }
};

/// Notifies a watcher that an actor has stopped. It arrives exactly once for each watched actor.
struct terminated {
  any_ref ref;
};

}  // namespace muster

template <>
struct std::hash<muster::any_ref> {
  std::size_t operator()(const muster::any_ref& ref) const noexcept { return ref.hash(); }
};
template <typename M>
struct std::hash<muster::actor_ref<M>> : std::hash<muster::any_ref> {};

template <>
struct fmt::formatter<muster::any_ref> : fmt::formatter<std::string> {
  template <typename Context>
  auto format(const muster::any_ref& ref, Context& context) const {
    return fmt::formatter<std::string>::format(ref.path(), context);
  }
};
template <typename M>
struct fmt::formatter<muster::actor_ref<M>> : fmt::formatter<muster::any_ref> {};
