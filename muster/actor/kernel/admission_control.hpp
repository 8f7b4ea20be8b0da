#pragma once

#include <atomic>
#include <memory>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/actor_meter.hpp"
#include "muster/actor/kernel/load_shedder.hpp"
#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/spawn_options.hpp"

namespace muster::actor_kernel {

/// Admission control for one actor. It decides which messages may enter the mailbox and which may reach a handler, and
/// records their metrics.
class admission_control {
 public:
  admission_control(cell& owner, const spawn_options& options, std::shared_ptr<handler_history> history,
                    work_metrics* metrics) noexcept
      : owner_{owner},
        capacity_{options.mailbox.capacity},
        meter_{metrics},
        shedder_{options.sheds, std::move(history)} {}

  // --- from any thread ---

  /// The capacity of the mailbox, or 0 if it is unbounded.
  [[nodiscard]] std::size_t capacity() const noexcept { return capacity_; }
  [[nodiscard]] bool has_room() const noexcept {
    return capacity_ == 0 || queued_count_.load(std::memory_order_relaxed) < capacity_;
  }
  [[nodiscard]] actor_meter& meter() noexcept { return meter_; }
  [[nodiscard]] const actor_meter& meter() const noexcept { return meter_; }
  [[nodiscard]] std::uint32_t queued_calls() const noexcept { return shedder_.queued_count(); }

  /// Reserves a place in the mailbox. Returns false if it is full; `refuse_full` then undoes the reservation.
  [[nodiscard]] bool take_place() noexcept {
    return capacity_ == 0 || queued_count_.fetch_add(1, std::memory_order_relaxed) < capacity_;
  }
  /// Admits a request to the mailbox. If it would probably expire there, frees the place from `take_place` and returns
  /// false.
  [[nodiscard]] bool try_enter(request_record& request);
  tell_outcome refuse_full(const message_type& type, on_refusal refusal_mode);
  tell_outcome refuse_stopped(const message_type& type, on_refusal refusal_mode);
  /// Fails the request's ask, and returns `accepted` so that the sender does not report the failure again.
  tell_outcome refuse_overloaded(const envelope& item);
  /// Call this when a message leaves the mailbox. Then call `try_begin` or `reject_leftover`, unless the message is
  /// forwarded to another actor.
  void handle_left(envelope& item) noexcept {
    free_place();
    if (item.request) shedder_.handle_left(*item.request);
    meter_.handle_left(item, owner_);
  }
  void reject_leftover(envelope& item) noexcept;
  /// Wakes all senders that wait for room. Call it when the mailbox has closed, or when their waits may form a cycle.
  void wake_all_senders() noexcept;

  // --- from the actor's turns ---

  void handle_decoded(const request_record& request) noexcept { shedder_.handle_decoded(request); }
  /// Makes the message's request and trace current, before its handler runs. Returns false if the asker has timed out
  /// and withdrawn the request.
  [[nodiscard]] bool try_begin(envelope& item) {
    return (!item.request && !item.trace && meter_.shared() == nullptr) || try_begin_observed(item);
  }
  /// Returns true if the request's handler may start. A request that has expired, or probably would, becomes a dead
  /// letter instead, and its ask fails.
  [[nodiscard]] bool admit_call(const request_time& time, const message_type& type, const any_ref& reply_to);
  /// Call this after each envelope that the actor has handled.
  void handle_progress() noexcept {
    if (shedder_.is_busy() && takes_messages()) shedder_.handle_free();
  }
  void handle_blocking_call();
  /// Records the outcome of the current request. Returns how long it and the handler's own asks waited in mailboxes.
  duration handle_answered(request_outcome outcome);
  [[nodiscard]] ask_origin origin_of_asks();

 private:
  void free_place() noexcept {
    if (capacity_ != 0 && queued_count_.fetch_sub(1, std::memory_order_relaxed) == capacity_) wake_first_sender();
  }
  void wake_first_sender() noexcept;
  [[nodiscard]] bool takes_messages() const noexcept;
  [[nodiscard]] bool try_begin_observed(envelope& item);
  /// Claims a request for its handler. Returns false if the asker has already timed out and withdrawn the request.
  [[nodiscard, gnu::noinline]] bool try_take(const request_ptr& request);

  cell& owner_;
  const std::size_t capacity_;
  std::atomic<std::size_t> queued_count_{0};  // counted only if there is a capacity
  actor_meter meter_;
  load_shedder shedder_;
};

}  // namespace muster::actor_kernel
