#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

#include "muster/actor/backlog.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/guarded.hpp"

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
  /// True if `refuses` must check every request, not only those that have waited long.
  [[nodiscard]] bool judges_all(instant now) const noexcept {
    return now < judges_all_until_.load(std::memory_order_relaxed);
  }

  /// Returns true if the request should be rejected. Here and in `handle_blocking`, a null `type` means the start of a
  /// new instance of the actor, rather than a message handler.
  [[nodiscard]] bool refuses(const request_record& request, const message_type* type, const actor_executor& executor,
                             instant now);

  /// Records that the handler for `type` has called `run_blocking`.
  void handle_blocking(const message_type* type);
  void handle_answered(const request_record& request, instant now);
  /// Called when a request has waited in its mailbox too long to be answered in time.
  void handle_missed(const request_record& request) noexcept { blocking_limit_.handle_missed(request); }
  void handle_call_refused(const request_record& request) noexcept { calls_limit_.handle_missed(request); }

  std::atomic<std::uint32_t> open_calls{0};  ///< the handlers' unanswered asks; see `ask_origin`

 private:
  /// The minimum of the last three samples, so that a few slow requests cause no load shedding. The samples expire
  /// after a pause.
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
  /// A request often makes several blocking calls in a row, so each may wait only a quarter of the remaining time.
  wait_limit blocking_limit_{/*overloaded_divisor=*/4};
  /// Stricter than the limit of the callees' mailboxes, so that a request is rejected before its nested asks would be.
  wait_limit calls_limit_{/*overloaded_divisor=*/3};
};

}  // namespace muster::actor_kernel
