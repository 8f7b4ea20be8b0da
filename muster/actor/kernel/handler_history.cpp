#include "muster/actor/kernel/handler_history.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/timer_key.hpp"

namespace muster::actor_kernel {
namespace {

constexpr int blocking_votes_max = 4;

}  // namespace

void handler_history::recent_time::add(duration sample, instant now, duration lifetime) noexcept {
  if (now >= expiry_) samples_ = {};
  samples_ = {sample, samples_[0], samples_[1]};
  expiry_ = deadline_after(now, lifetime);
}

duration handler_history::recent_time::at(instant now) const noexcept {
  return now < expiry_ ? std::ranges::min(samples_) : duration{0};
}

handler_history::entry& handler_history::entry_of(std::vector<entry>& entries, const message_type* type) {
  const auto found = std::ranges::find(entries, type, &entry::type);
  return found != entries.end() ? *found : entries.emplace_back(entry{.type = type});
}

void handler_history::judge_all_until(instant end) noexcept {
  judges_all_until_.store(std::max(end, judges_all_until_.load(std::memory_order_relaxed)), std::memory_order_relaxed);
}

bool handler_history::refuses(const request_record& request, const message_type* type, const actor_executor& executor,
                              instant now) {
  int passes = 1;
  const entry known = entries_.with([&](std::vector<entry>& entries) {
    // Count the wait for a blocking thread twice if the request first starts the actor and may then run a blocking
    // handler.
    const auto is_blocking_handler = [](const entry& each) { return each.type != nullptr && each.blocking_votes > 0; };
    if (type == nullptr && std::ranges::any_of(entries, is_blocking_handler)) passes = 2;
    return entry_of(entries, type);
  });
  if (known.blocking_votes > 0) {
    const duration delay = executor.blocking_delay();
    if (delay == duration{0}) blocking_limit_.handle_empty();
    if (delay * passes > blocking_limit_.of(request, now)) return true;
  }
  const duration timeout = request.time.timeout();
  // Ignore the recent handler time if it exceeds the whole timeout: this caller evidently expects a cheaper request.
  const duration own_time = known.own_time.at(now) < timeout ? known.own_time.at(now) : duration{0};
  const std::uint32_t call_count = open_calls.load(std::memory_order_relaxed);
  if (call_count == 0) calls_limit_.handle_empty();
  const duration calls_wait = known.wait_per_call.at(now) * call_count;
  if (calls_wait != duration{0} && calls_wait > calls_limit_.of(request, now + own_time)) return true;
  const duration reply_margin = timeout / 32;
  return has_waited_long(request, now) && own_time != duration{0} &&
         own_time + reply_margin > request.time.deadline - now;
}

void handler_history::handle_blocking(const message_type* type) {
  entries_.with([&](std::vector<entry>& entries) {
    judge_all_until(instant_never);
    entry& known = entry_of(entries, type);
    if (!std::exchange(known.has_ever_blocked, true)) known.blocking_votes = blocking_votes_max;
  });
}

void handler_history::handle_answered(const request_record& request, instant now) {
  // Do not record this handler's duration if one of its asks was rejected, because the handler then ended unusually
  // early.
  if (request.has_refused_call.load(std::memory_order_relaxed)) return;
  const bool is_late = now >= request.time.deadline;
  // Decide whether the handler's asks waited long in other mailboxes, with a lower threshold during an overload
  // (hysteresis). Load shedding keeps these waits at about a third of the timeout. If one slightly shorter wait ended
  // the overload, all requests would be admitted again, only to have their asks rejected.
  const duration nested_wait{request.nested_wait.load(std::memory_order_relaxed)};
  const bool has_queued =
      calls_limit_.is_overloaded() ? nested_wait > request.time.timeout() / 16 : have_calls_waited_long(request);
  if (is_late && request.has_blocked) blocking_limit_.handle_missed(request);
  if (is_late && has_queued) calls_limit_.handle_missed(request);
  const std::uint32_t call_count = request.open_calls_max.load(std::memory_order_relaxed);
  if (call_count != 0 && !has_queued) calls_limit_.handle_empty();

  const duration length = now - request.begun_at;
  // Cap the total wait of the handler's asks at the handler's duration, because the waits of concurrent asks overlap.
  const duration calls_wait = has_queued ? std::min(nested_wait, length) : duration{0};
  const duration lifetime = request.time.timeout();
  entries_.with([&](std::vector<entry>& entries) {
    entry& known = entry_of(entries, request.handled_type);
    known.blocking_votes =
        std::clamp(known.blocking_votes + (request.has_blocked ? 1 : -1), -blocking_votes_max, blocking_votes_max);
    known.own_time.add(length - calls_wait, now, lifetime);
    known.wait_per_call.add(calls_wait / std::max(call_count, 1U), now, lifetime);
    if (has_queued) judge_all_until(deadline_after(now, lifetime));
  });
}

}  // namespace muster::actor_kernel
