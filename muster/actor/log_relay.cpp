#include "muster/actor/log_relay.hpp"

#include <utility>

namespace muster::actor_kernel {
namespace {

constexpr std::size_t waiting_max = 4096;
/// The most events that one turn writes before it yields.
constexpr int events_in_a_turn = 64;

}  // namespace

void log_relay::write(const event& entry) {
  if (to_ == nullptr) return;
  const bool must_run = state_.with([&](state& now) {
    if (now.is_closed) return false;
    if (now.waiting.size() >= waiting_max) {
      ++now.lost;
      return false;
    }
    now.waiting.push_back(entry);
    return !std::exchange(now.has_turn, true);
  });
  if (must_run) executor_.execute(*this);
}

void log_relay::close(std::function<void()> then) {
  const bool is_done = state_.with([&](state& now) {
    now.is_closed = true;
    if (!now.has_turn) return true;
    now.when_done = std::move(then);
    return false;
  });
  if (is_done) then();
}

std::unique_ptr<event> log_relay::next() {
  return state_.with([](state& now) -> std::unique_ptr<event> {
    if (now.waiting.empty()) {
      if (now.lost == 0) return nullptr;
      return std::make_unique<event>(
          event{severity::warning, "log_events_lost"}.with("count", std::exchange(now.lost, 0)));
    }
    auto first = std::make_unique<event>(std::move(now.waiting.front()));
    now.waiting.pop_front();
    return first;
  });
}

void log_relay::hand_over(const event& entry) const noexcept {
  try {
    if (to_->wants(entry.level)) to_->write(entry);
  } catch (...) {  // NOLINT(bugprone-empty-catch): there is no log to tell it to
  }
}

void log_relay::run() noexcept {
  // The system may end with `when_done`.
  const auto keep = shared_from_this();
  for (int i = 0; i < events_in_a_turn; ++i) {
    if (const auto one = next()) {
      hand_over(*one);
      continue;
    }
    std::function<void()> then;
    const bool is_over = state_.with([&](state& now) {
      if (!now.waiting.empty() || now.lost != 0) return false;
      now.has_turn = false;
      then = std::exchange(now.when_done, nullptr);
      return true;
    });
    if (!is_over) continue;
    if (then) then();
    return;
  }
  executor_.execute(*this);
}

}  // namespace muster::actor_kernel
