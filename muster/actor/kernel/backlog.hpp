#pragma once

#include <atomic>
#include <cstdint>

#include "muster/actor/kernel/request_record.hpp"

/// The rules for load shedding; see docs/internals/adr/0035.
namespace muster::actor_kernel {

/// Computes the longest acceptable wait for a request in one queue. Thread-safe.
///
/// Normally the limit is nearly all of the time until the request's deadline. An *overloaded* queue uses a lower limit,
/// because it would otherwise answer each request just too late. A queue becomes overloaded when it makes a request
/// miss its deadline, and stays so until it is empty. Rejections do not prolong this state, so it ends when the load
/// drops.
class wait_limit {
 public:
  /// While the queue is overloaded, a request that is not nested (see `request_record::is_nested`) may wait only for
  /// 1/`overloaded_divisor` of the time until its deadline.
  explicit wait_limit(std::uint8_t overloaded_divisor) noexcept : overloaded_divisor_{overloaded_divisor} {}

  [[nodiscard]] bool is_overloaded() const noexcept {
    return missed_timeout_.load(std::memory_order_relaxed) != duration{0};
  }
  [[nodiscard]] duration of(const request_record& request, instant now) const noexcept;

  void handle_missed(const request_record& request) noexcept;
  void handle_empty() noexcept { missed_timeout_.store(duration{0}, std::memory_order_relaxed); }

 private:
  // The longest timeout among the requests that missed their deadline in the current overload; 0 if not overloaded.
  std::atomic<duration> missed_timeout_{duration{0}};
  const std::uint8_t overloaded_divisor_;
};

/// Counts the requests with a deadline in one mailbox. During an overload, the backlog rejects requests that would wait
/// too long. The estimated wait is the number of requests ahead times the mean interval between handler starts in this
/// overload.
class backlog {
 public:
  // Any thread may call the next five functions.
  [[nodiscard]] std::uint32_t count() const noexcept { return count_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool is_overloaded() const noexcept { return limit_.is_overloaded(); }
  [[nodiscard]] bool refuses(const request_record& request, instant now) const noexcept;
  void handle_entered() noexcept { count_.fetch_add(1, std::memory_order_relaxed); }
  void handle_left() noexcept {
    if (count_.fetch_sub(1, std::memory_order_relaxed) == 1 && is_overloaded()) limit_.handle_empty();
  }

  // The actor's turns call the following functions, for a request that has left the mailbox.
  /// True if the request has waited too long and the queue behind it is still too long. Rejecting the oldest requests
  /// clears a backlog fastest.
  [[nodiscard]] bool is_stale(const request_record& request, instant now) const noexcept;
  void handle_missed(const request_record& request) noexcept;
  void handle_begun(instant now) noexcept;

 private:
  wait_limit limit_{/*overloaded_divisor=*/2};
  std::atomic<duration> interval_{duration{0}};
  std::atomic<std::uint32_t> count_{0};
  std::uint32_t interval_samples_{0};
  instant last_begun_at_{instant_never};
};

}  // namespace muster::actor_kernel
