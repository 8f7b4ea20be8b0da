#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/backlog.hpp"
#include "muster/actor/kernel/guarded.hpp"

namespace muster::actor_kernel {

/// Predicts whether a request can still be answered in time. It uses the recent handler times for each request type, of
/// one actor or of all entities of one kind. Thread-safe.
///
/// A request is refused for one of three reasons:
/// - Its handler will need a blocking thread, and the queue for those is too long.
/// - Its handler will ask other actors, and too many such calls wait in their mailboxes.
/// - It has waited so long in its own mailbox that the handler would not finish.
///
/// Requests are checked and timed only while one of these conditions is likely.
class handler_history {
 public:
  [[nodiscard]] static bool has_waited_long(const request_record& request, instant now) noexcept {
    return now - request.time.start > request.time.timeout() / 8;
  }
  [[nodiscard]] static bool have_calls_waited_long(const request_record& request) noexcept {
    return duration{request.nested_wait.load(std::memory_order_relaxed)} > request.time.timeout() / 4;
  }
  /// True if load shedding must now check every request, and not only the requests that have waited long in the
  /// mailbox.
  [[nodiscard]] bool judges_all(instant now) const noexcept {
    return now < judges_all_until_.load(std::memory_order_relaxed);
  }

  /// Returns true if the request should be rejected because it would probably miss its deadline. This considers the
  /// wait for a blocking thread, the waits of the handler's asks, and the handler's recent durations. `type` is the
  /// request's message type, or null if the work is the start of a new actor instance.
  [[nodiscard]] bool refuses(const request_record& request, const message_type* type, const actor_executor& executor,
                             instant now);

  /// Records that the handler for `type` has called `run_blocking`. A null `type` stands for the start of the actor.
  void handle_blocking(const message_type* type);
  void handle_answered(const request_record& request, instant now);
  /// Records that a request has waited in its mailbox too long to be answered in time. This lowers the accepted wait
  /// for a blocking thread.
  void handle_missed(const request_record& request) noexcept { blocking_limit_.handle_missed(request); }
  void handle_call_refused(const request_record& request) noexcept { calls_limit_.handle_missed(request); }

  std::atomic<std::uint32_t> open_calls{0};  ///< the handlers' unanswered asks; see `ask_origin`

 private:
  /// Estimates a duration as the minimum of its last three samples, so that a few slow requests cause no load shedding.
  /// The estimate drops to 0 if no new sample arrives for a while.
  class recent_time {
   public:
    void add(duration sample, instant now, duration lifetime) noexcept;
    [[nodiscard]] duration at(instant now) const noexcept;

   private:
    std::array<duration, 3> samples_{};
    instant expiry_{instant::min()};
  };
  struct entry {
    const message_type* type{nullptr};
    bool has_ever_blocked{false};
    int blocking_votes{0};        ///< above 0 if most of the latest requests have used a blocking thread
    recent_time wait_per_call{};  ///< the time that the handler's asks spent queued, divided by `open_calls`
    recent_time own_time{};       ///< the handler's duration, minus the time that its asks spent queued
  };

  [[nodiscard]] static entry& entry_of(std::vector<entry>& entries, const message_type* type);
  void judge_all_until(instant end) noexcept;

  guarded<std::vector<entry>> entries_;
  std::atomic<instant> judges_all_until_{instant::min()};  // written under the lock of `entries_`
  /// Limits the wait for a blocking thread. During an overload, a request that is not nested may wait only a quarter of
  /// its remaining time, because a request often makes several blocking calls in a row.
  wait_limit blocking_limit_{/*overloaded_divisor=*/4};
  /// Limits the predicted wait of a handler's own asks in other actors' mailboxes. It is stricter than those actors'
  /// limit, so that a request is rejected before its handler starts, and not halfway through.
  wait_limit calls_limit_{/*overloaded_divisor=*/3};
};

}  // namespace muster::actor_kernel
