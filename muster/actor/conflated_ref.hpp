#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/mailbox.hpp"

namespace muster {

namespace actor_kernel {

/// Holds the newest undelivered message of a `conflated_ref`. When that ref fills an empty slot, it queues a
/// `slot_token` in the actor's mailbox. Later messages replace the slot's content until the actor reaches the token.
template <typename M>
class slot {
 public:
  slot() = default;
  slot(const slot&) = delete;
  slot& operator=(const slot&) = delete;
  ~slot() { delete message_.load(std::memory_order_relaxed); }

  /// Stores `newest`. Returns true if the slot was empty.
  [[nodiscard]] bool put(std::unique_ptr<M> newest) noexcept {
    const std::unique_ptr<M> replaced{message_.exchange(newest.release(), std::memory_order_acq_rel)};
    return replaced == nullptr;
  }
  [[nodiscard]] std::unique_ptr<M> take() noexcept {
    return std::unique_ptr<M>{message_.exchange(nullptr, std::memory_order_acq_rel)};
  }

 private:
  std::atomic<M*> message_{nullptr};
};

/// A placeholder in the mailbox for the message that a slot holds. A local actor accepts the token if the actor's
/// message type is M or a variant that contains M. A full slot has exactly one token. If the token is destroyed
/// undelivered, it empties the slot, so that the next message gets a new token.
template <typename M>
class slot_token {
 public:
  explicit slot_token(std::shared_ptr<slot<M>> source) noexcept : slot_{std::move(source)} {}
  slot_token(slot_token&&) noexcept = default;
  slot_token& operator=(slot_token&&) = delete;
  ~slot_token() {
    if (slot_) (void)slot_->take();
  }

  [[nodiscard]] std::unique_ptr<M> take() noexcept { return std::exchange(slot_, nullptr)->take(); }

 private:
  std::shared_ptr<slot<M>> slot_;
};

/// True if M declares `static constexpr bool is_subscription_update = true;`. Sending such a message through a
/// `conflated_ref` to a stopped actor makes no dead letter, because a publisher learns only later that its subscriber
/// has stopped.
template <typename M>
concept subscription_update = M::is_subscription_update;

/// The dead letter of an undelivered token shows the name of M, not of `slot_token<M>`.
template <typename M>
inline constexpr message_type type_of<slot_token<M>>{
    type_of<M>.log_name, type_of<M>.name,
    /*skips_dead_letter=*/skips_dead_letter<M>() || subscription_update<M>, may_run_inline<M>(),
    signature_of<slot_token<M>>()};

}  // namespace actor_kernel

/// A ref that delivers only the newest message. If the previous message from this object or its copies is still queued,
/// a new message takes its place in the queue. So at most one such message waits for a slow receiver. Use it for state
/// updates such as the receptionist's listings, with one ref for each subscriber and service key. Even a full mailbox
/// accepts that one message, so the newest always arrives.
///
/// In these cases it replaces nothing and sends every message, like a plain `actor_ref`:
/// - The actor is on another node, or the ref is to a singleton or an entity.
/// - M is a variant and the actor takes a larger one: for example, M is `variant<A, B>` and the actor takes
///   `variant<A, B, C>`.
template <typename M>
class conflated_ref {
 public:
  conflated_ref() = default;
  explicit conflated_ref(actor_ref<M> target)
      : target_{std::move(target)},
        accept_token_{actor_kernel::refs::target(target_)
                          ? reinterpret_cast<actor_kernel::acceptor<actor_kernel::slot_token<M>>>(
                                actor_kernel::refs::target(target_)->find_acceptor(
                                    actor_kernel::type_of<actor_kernel::slot_token<M>>))
                          : nullptr} {
    if (accept_token_ != nullptr) slot_ = std::make_shared<actor_kernel::slot<M>>();
  }

  [[nodiscard]] const actor_ref<M>& ref() const noexcept { return target_; }

  /// Like `actor_ref::tell`. A replaced message does not count as a dead letter.
  void tell(M message) const {
    if (slot_ == nullptr) return target_.tell(std::move(message));
    if (slot_->put(std::make_unique<M>(std::move(message)))) {
      (void)accept_token_(*actor_kernel::refs::target(target_), actor_kernel::slot_token<M>{slot_},
                          actor_kernel::send_mode{});
    }
  }

 private:
  actor_ref<M> target_;
  std::shared_ptr<actor_kernel::slot<M>> slot_;
  actor_kernel::acceptor<actor_kernel::slot_token<M>> accept_token_{nullptr};
};

}  // namespace muster
