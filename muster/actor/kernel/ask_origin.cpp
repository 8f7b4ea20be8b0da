#include "muster/actor/kernel/ask_origin.hpp"

#include <algorithm>
#include <chrono>

#include "muster/actor/kernel/handler_history.hpp"

namespace muster::actor_kernel {

void ask_origin::handle_call_sent() const noexcept {
  if (!request) return;
  const std::uint32_t open_count = history->open_calls.fetch_add(1, std::memory_order_relaxed) + 1;
  request->open_calls_max.store(std::max(open_count, request->open_calls_max.load(std::memory_order_relaxed)),
                                std::memory_order_relaxed);
}

void ask_origin::handle_call_ended(duration queued_time) const noexcept {
  if (!request) return;
  history->open_calls.fetch_sub(1, std::memory_order_relaxed);
  constexpr duration queued_time_max = std::chrono::hours{1};  // caps the untrusted value from another node
  const duration counted = std::clamp(queued_time, duration{0}, queued_time_max);
  request->nested_wait.fetch_add(counted.count(), std::memory_order_relaxed);
}

void ask_origin::handle_call_failed(const error& cause) const noexcept {
  handle_call_ended(duration{0});
  if (!request || cause.code != errc::limit_exceeded || !is_safe_to_repeat(cause)) return;
  request->has_refused_call.store(true, std::memory_order_relaxed);
  history->handle_call_refused(*request);
}

}  // namespace muster::actor_kernel
