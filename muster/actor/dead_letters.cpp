#include "muster/actor/dead_letters.hpp"
#include "muster/actor/kernel/timer_key.hpp"

#include <algorithm>
#include <optional>
#include <ostream>
#include <utility>

namespace muster {

std::string_view to_string(dead_letter_reason reason) noexcept {
  switch (reason) {
    case dead_letter_reason::stopped: return "stopped";
    case dead_letter_reason::mailbox_full: return "mailbox_full";
    case dead_letter_reason::unreachable: return "unreachable";
    case dead_letter_reason::unhandled: return "unhandled";
    case dead_letter_reason::unsendable: return "unsendable";
    case dead_letter_reason::may_have_arrived: return "may_have_arrived";
    case dead_letter_reason::expired: return "expired";
    case dead_letter_reason::overloaded: return "overloaded";
  }
  return "unknown";
}

dead_letter_reason actor_kernel::reason_of(tell_outcome outcome) noexcept {
  switch (outcome) {
    case tell_outcome::full: return dead_letter_reason::mailbox_full;
    case tell_outcome::unsendable:
    case tell_outcome::too_large: return dead_letter_reason::unsendable;
    case tell_outcome::stopped: return dead_letter_reason::stopped;
    case tell_outcome::overloaded: return dead_letter_reason::overloaded;
    default: return dead_letter_reason::unreachable;
  }
}

std::uint64_t dead_letters::count() const noexcept {
  return std::ranges::fold_left(counts_, std::uint64_t{0}, [](std::uint64_t sum, const auto& counter) {
    return sum + counter.load(std::memory_order_relaxed);
  });
}

void dead_letters::log(const dead_letter& entry, std::string_view cause, std::uint64_t left_out) const {
  event line{severity::warning, "dead_letter"};
  line.with("to", entry.to.address()).with("type", entry.type).with("reason", to_string(entry.reason));
  const auto& target = actor_kernel::refs::target(entry.to);
  if (target && !target->measured_key().empty()) line.with("key", target->measured_key());
  if (left_out != 0) line.with("left_out_before", left_out);
  const bool is_certain = entry.reason != dead_letter_reason::may_have_arrived;
  line.with("message", fmt::format("a message {} delivered{}{}", is_certain ? "was not" : "may not have been",
                                   cause.empty() ? "" : ": ", cause));
  options_.log->write(line);
}

void dead_letters::publish(const any_ref& to, const actor_kernel::message_type& type, dead_letter_reason reason,
                           std::string_view cause) {
  // Record no dead letter for a message that is expected to reach a stopped actor, such as an update for a subscriber
  // that has just stopped.
  if (reason == dead_letter_reason::stopped && type.skips_dead_letter) return;
  increment_count(reason);
  const dead_letter entry{to, type.log_name, reason};

  std::vector<actor_ref<dead_letter>> subscribers;
  state_.with([&](state& locked) {
    if (locked.closed) return;
    subscribers = locked.subscribers;
    if (options_.log == nullptr) return;
    // Read the time only after checking `closed`: `now` calls the executor, which may be destroyed after shutdown.
    const instant now = options_.now();
    if (now >= locked.window_end) {
      locked.window_end = actor_kernel::deadline_after(now, options_.log_window);
      locked.lines_logged = 0;
    }
    if (locked.lines_logged >= options_.log_lines_max) {
      ++locked.left_out;
      return;
    }
    ++locked.lines_logged;
    // Log under the lock, so that no write to the log happens after `close` has returned.
    log(entry, cause, std::exchange(locked.left_out, 0));
  });

  for (const auto& subscriber : subscribers) {
    // Do not report an undelivered `dead_letter` message to subscribers: that could loop forever.
    if (type.name == dead_letter::message_name) return;
    const auto outcome = subscriber.try_tell(entry);
    if (outcome) continue;
    if (outcome.error().code == errc::unavailable) unsubscribe(subscriber);
    if (outcome.error().code == errc::limit_exceeded) increment_count(dead_letter_reason::mailbox_full);
  }
}

void dead_letters::subscribe(actor_ref<dead_letter> subscriber) {
  state_.with([&](state& locked) {
    if (subscriber && !locked.closed &&
        std::find(locked.subscribers.begin(), locked.subscribers.end(), subscriber) == locked.subscribers.end()) {
      locked.subscribers.push_back(std::move(subscriber));
    }
  });
}

void dead_letters::unsubscribe(const actor_ref<dead_letter>& subscriber) {
  state_.with([&](state& locked) { std::erase(locked.subscribers, subscriber); });
}

void dead_letters::close() {
  std::vector<actor_ref<dead_letter>> removed;  // destroyed outside the lock
  state_.with([&](state& locked) {
    locked.closed = true;
    removed.swap(locked.subscribers);
  });
}

}  // namespace muster

std::ostream& operator<<(std::ostream& out, muster::printing::streamed<muster::dead_letter_reason> reason) {
  return out << to_string(reason.value);
}
