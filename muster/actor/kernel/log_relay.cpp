#include "muster/actor/kernel/log_relay.hpp"

#include <utility>

namespace muster::actor_kernel {
namespace {

constexpr std::size_t queued_events_max = 4096;
/// The most events that one call of `run` writes before it lets the executor run other work.
constexpr int events_per_turn = 64;

}  // namespace

void log_relay::write(const event& entry) {
  if (sink_ == nullptr) return;
  const bool must_schedule = state_.with([&](state& locked) {
    if (locked.is_closed) return false;
    if (locked.queue.size() >= queued_events_max) {
      ++locked.lost_count;
      return false;
    }
    locked.queue.push_back(entry);
    return !std::exchange(locked.has_turn, true);
  });
  if (must_schedule) executor_.execute(*this);
}

void log_relay::close(std::function<void()> on_closed) {
  const bool is_done = state_.with([&](state& locked) {
    locked.is_closed = true;
    if (!locked.has_turn) return true;
    locked.on_closed = std::move(on_closed);
    return false;
  });
  if (is_done) on_closed();
}

std::unique_ptr<event> log_relay::pop_event() {
  return state_.with([](state& locked) -> std::unique_ptr<event> {
    if (locked.queue.empty()) {
      if (locked.lost_count == 0) return nullptr;
      return std::make_unique<event>(
          event{severity::warning, "log_events_lost"}
              .with("count", std::exchange(locked.lost_count, 0))
              .with("message",
                    "events were dropped because the log could not keep up; log less, or to a faster destination"));
    }
    auto first = std::make_unique<event>(std::move(locked.queue.front()));
    locked.queue.pop_front();
    return first;
  });
}

void log_relay::write_to_log(const event& entry) const noexcept {
  try {
    if (sink_->wants(entry.level)) sink_->write(entry);
  } catch (...) {  // NOLINT(bugprone-empty-catch): a failure of the log cannot be logged
  }
}

void log_relay::run() noexcept {
  // Keep this object alive, because the actor system may be destroyed as soon as `on_closed` runs.
  const auto keep_alive = shared_from_this();
  for (int i = 0; i < events_per_turn; ++i) {
    if (const auto entry = pop_event()) {
      write_to_log(*entry);
      continue;
    }
    std::function<void()> on_closed;
    const bool is_drained = state_.with([&](state& locked) {
      if (!locked.queue.empty() || locked.lost_count != 0) return false;
      locked.has_turn = false;
      on_closed = std::exchange(locked.on_closed, nullptr);
      return true;
    });
    if (!is_drained) continue;
    if (on_closed) on_closed();
    return;
  }
  executor_.execute(*this);
}

}  // namespace muster::actor_kernel
