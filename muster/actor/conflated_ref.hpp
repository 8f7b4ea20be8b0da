#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/mailbox.hpp"

namespace muster {

namespace actor_kernel {

/// Holds the newest undelivered message of a `conflated_ref`. A `put` into an empty slot leads to one envelope in the
/// mailbox. That envelope delivers the message that is in the slot at the time of delivery.
template <typename M>
class slot {
 public:
  slot() = default;
  slot(const slot&) = delete;
  slot& operator=(const slot&) = delete;
  ~slot() { delete message_.load(std::memory_order_relaxed); }

  /// Returns false if it replaced a waiting message.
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

/// A token that makes an actor take the message from a slot. A local actor accepts the token if M is its message type
/// or one alternative of that type. Exactly one token exists while the slot is full. An unused token empties the slot
/// when it is destroyed, so that the next message gets a new token.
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

/// True if M declares `static constexpr bool is_subscription_update = true;`. If a `conflated_ref` sends such a message
/// to a stopped actor, it makes no dead letter, because the sender cannot know of the stop in time.
template <typename M>
concept subscription_update = M::is_subscription_update;

/// A token takes the names of its message type, so that a dead letter names the message.
template <typename M>
inline constexpr message_type type_of<slot_token<M>>{
    type_of<M>.log_name, type_of<M>.name,
    /*skips_dead_letter=*/skips_dead_letter<M>() || subscription_update<M>, may_run_inline<M>()};

}  // namespace actor_kernel

/// A ref that delivers only the newest message. A message sent through this object or its copies replaces the previous
/// message if that is still queued, and takes that message's place in the queue. So at most one such message waits for
/// a slow receiver. Use it for state updates such as the receptionist's listings, with one ref for each subscriber and
/// service key. A remote actor gets every message. So does an actor whose message type is a wider variant than the
/// variant M.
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
    if (accept_token_ == nullptr) return target_.tell(std::move(message));
    if (slot_->put(std::make_unique<M>(std::move(message)))) {
      (void)accept_token_(*actor_kernel::refs::target(target_), actor_kernel::slot_token<M>{slot_},
                          actor_kernel::on_refusal::dead_letter);
    }
  }

 private:
  actor_ref<M> target_;
  std::shared_ptr<actor_kernel::slot<M>> slot_;
  actor_kernel::acceptor<actor_kernel::slot_token<M>> accept_token_{nullptr};
};

}  // namespace muster
