#include "muster/actor/log_relay.hpp"

#include <utility>

namespace muster::actor_kernel {
namespace {

constexpr std::size_t waiting_max = 4096;
/// The most events that one call of `run` writes before it lets the executor run other work.
constexpr int events_in_a_turn = 64;

}  // namespace

void log_relay::write(const event& entry) {
  if (to_ == nullptr) return;
  const bool must_run = state_.with([&](state& locked) {
    if (locked.is_closed) return false;
    if (locked.waiting.size() >= waiting_max) {
      ++locked.lost;
      return false;
    }
    locked.waiting.push_back(entry);
    return !std::exchange(locked.has_turn, true);
  });
  if (must_run) executor_.execute(*this);
}

void log_relay::close(std::function<void()> then) {
  const bool is_done = state_.with([&](state& locked) {
    locked.is_closed = true;
    if (!locked.has_turn) return true;
    locked.when_done = std::move(then);
    return false;
  });
  if (is_done) then();
}

std::unique_ptr<event> log_relay::next() {
  return state_.with([](state& locked) -> std::unique_ptr<event> {
    if (locked.waiting.empty()) {
      if (locked.lost == 0) return nullptr;
      return std::make_unique<event>(
          event{severity::warning, "log_events_lost"}.with("count", std::exchange(locked.lost, 0)));
    }
    auto first = std::make_unique<event>(std::move(locked.waiting.front()));
    locked.waiting.pop_front();
    return first;
  });
}

void log_relay::write_to_log(const event& entry) const noexcept {
  try {
    if (to_->wants(entry.level)) to_->write(entry);
  } catch (...) {  // NOLINT(bugprone-empty-catch): a failure of the log cannot be logged
  }
}

void log_relay::run() noexcept {
  // Keep this object alive, because the actor system may be destroyed as soon as `when_done` runs.
  const auto keep = shared_from_this();
  for (int i = 0; i < events_in_a_turn; ++i) {
    if (const auto entry = next()) {
      write_to_log(*entry);
      continue;
    }
    std::function<void()> then;
    const bool is_over = state_.with([&](state& locked) {
      if (!locked.waiting.empty() || locked.lost != 0) return false;
      locked.has_turn = false;
      then = std::exchange(locked.when_done, nullptr);
      return true;
    });
    if (!is_over) continue;
    if (then) then();
    return;
  }
  executor_.execute(*this);
}

}  // namespace muster::actor_kernel
