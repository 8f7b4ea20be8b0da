#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "muster/actor/dead_letters.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/ask_origin.hpp"
#include "muster/actor/kernel/backlog.hpp"
#include "muster/actor/kernel/work_context.hpp"
#include "muster/actor/spawn_options.hpp"

namespace muster::actor_kernel {

/// Load shedding for one actor: decides which requests reach their handlers. Each request is checked twice: by the
/// `backlog` when it enters the mailbox, and by the `handler_history` just before its handler starts. Requests without
/// a deadline always pass.
class load_shedder {
 public:
  /// `history` holds the recent handler times that all entities of one kind share. If it is null, this object creates
  /// its own when needed.
  load_shedder(shedding sheds, std::shared_ptr<handler_history> history) noexcept
      : history_{std::move(history)}, sheds_{sheds} {}

  // --- from any thread ---

  /// Admits a request to the mailbox, and counts it if it has a deadline; call `handle_left` when it leaves. Returns
  /// false, and counts nothing, if the request would probably expire in the mailbox. That includes a request whose
  /// timeout is shorter than the time for which the actor has been unable to take a message.
  [[nodiscard]] bool try_enter(request_record& request, const actor_executor& clock);
  /// Counts a remote request as queued again, when it returns to the mailbox after being decoded.
  void handle_decoded(const request_record& request) noexcept {
    if (request.expires()) backlog_.handle_entered();
  }
  void handle_left(const request_record& request) noexcept {
    if (request.expires()) backlog_.handle_left();
  }
  /// The number of queued requests that have a deadline.
  [[nodiscard]] std::uint32_t queued_count() const noexcept { return backlog_.count(); }

  // --- from the actor's turns ---

  /// Returns `expired` if the request's deadline has passed, `overloaded` if the answer would probably be too late, or
  /// nullopt if the handler may start.
  [[nodiscard]] std::optional<dead_letter_reason> judge(request_record& request, const message_type& type,
                                                        const actor_executor& executor);
  /// Records that a request has waited in the mailbox too long to be answered in time. With `shedding::early`, the
  /// actor then counts as overloaded if other requests with a deadline are still queued.
  void handle_missed(const request_record& request) noexcept;

  [[nodiscard]] bool is_busy() const noexcept { return busy_since_.load(std::memory_order_relaxed) != instant_never; }
  /// Records that the actor can take another message.
  void handle_free() noexcept { busy_since_.store(instant_never, std::memory_order_relaxed); }

  /// Records that the actor's constructor or `on_start` has called `run_blocking`.
  void handle_blocking_start();
  void handle_blocking_call(const work_context& work);
  [[nodiscard]] ask_origin origin_of_asks(const work_context& work);
  /// Records that the handler has answered its request. Returns how long the request and the handler's own asks waited
  /// in mailboxes, which is sent with the answer.
  duration handle_answered(const work_context& work, const actor_executor& clock);

 private:
  [[nodiscard]] bool may_refuse(const work_context& work) const noexcept {
    return sheds_ == shedding::early && work.request && work.request->expires();
  }
  [[nodiscard]] const std::shared_ptr<handler_history>& history();

  backlog backlog_;
  // When the current request began, or when a request first had to queue behind another. Only with `shedding::early`.
  std::atomic<instant> busy_since_{instant_never};
  std::shared_ptr<handler_history> history_;  // null until it is needed
  const shedding sheds_;
};

}  // namespace muster::actor_kernel
