#include "muster/actor/kernel/backlog.hpp"

#include <algorithm>
#include <utility>

namespace muster::actor_kernel {

duration wait_limit::of(const request_record& request, instant now) const noexcept {
  const duration left = request.time.deadline - now;
  // During an overload, allow only a shorter wait. Exempt a request whose timeout is more than twice that of every
  // request that has missed its deadline in this overload.
  const bool is_strict = request.time.timeout() / 2 <= missed_timeout_.load(std::memory_order_relaxed);
  // A nested request, such as one from the handler of another request, may wait longer than a new one. Rejecting it
  // would waste work that was already accepted.
  if (request.is_nested()) return is_strict ? left - left / 4 : left;
  return is_strict ? left / overloaded_divisor_ : left - left / 16;
}

void wait_limit::handle_missed(const request_record& request) noexcept {
  missed_timeout_.store(std::max(missed_timeout_.load(std::memory_order_relaxed), request.time.timeout()),
                        std::memory_order_relaxed);
}

bool backlog::refuses(const request_record& request, instant now) const noexcept {
  const std::uint32_t ahead = count_.load(std::memory_order_relaxed);
  return ahead != 0 && interval_.load(std::memory_order_relaxed) * ahead > limit_.of(request, now);
}

bool backlog::is_stale(const request_record& request, instant now) const noexcept {
  const instant start = request.time.start;
  return is_overloaded() && now - start > limit_.of(request, start) && refuses(request, start);
}

void backlog::handle_missed(const request_record& request) noexcept {
  if (count_.load(std::memory_order_relaxed) == 0) return;
  if (!is_overloaded()) {
    // A new overload begins, so measure the mean interval between handler starts afresh. The handlers need not be slow:
    // a single long stall may have caused the missed deadline.
    interval_.store(duration{0}, std::memory_order_relaxed);
    interval_samples_ = 0;
    last_begun_at_ = instant_never;
  }
  limit_.handle_missed(request);
}

void backlog::handle_begun(instant now) noexcept {
  constexpr std::uint32_t interval_samples_max = 128;
  if (!is_overloaded()) return;
  const instant previous = std::exchange(last_begun_at_, now);
  if (previous == instant_never) return;
  interval_samples_ = std::min(interval_samples_ + 1, interval_samples_max);
  const duration interval = interval_.load(std::memory_order_relaxed);
  interval_.store(interval + (now - previous - interval) / interval_samples_, std::memory_order_relaxed);
}

}  // namespace muster::actor_kernel
