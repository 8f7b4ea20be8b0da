#include "sim/whole_grid/strand.hpp"

#include <algorithm>

namespace muster::sim::whole_grid {

result<void> strand::try_post(task function) {
  if (post(std::move(function))) return {};
  return fail(errc::unavailable, "the process has ended");
}

bool strand::post(task function) {
  if (has_stopped()) return false;
  queue_.push_back(std::move(function));
  schedule();
  return true;
}

void strand::wake_at(instant deadline) {
  deadline_ = deadline == instant_never ? deadline : booted_at_ + std::max(deadline, now()).time_since_epoch();
  schedule();
}

void strand::after(duration delay, task function) {
  run_.clock.after(delay, [is_alive = is_alive_, function = std::move(function)]() mutable {
    if (*is_alive) function();
  });
}

void strand::schedule() {
  // Each turn takes time, so that a deadline which stays in the past cannot stop the clock.
  const auto due = std::max(queue_.empty() ? deadline_ : instant{}, run_.now() + std::chrono::microseconds{200});
  if (is_in_turn_ || due >= next_turn_) return;
  next_turn_ = due;
  run_.clock.at(due, [this, is_alive = is_alive_, due] {
    if (*is_alive && due == next_turn_) turn();
  });
}

void strand::turn() {
  next_turn_ = instant_never;
  is_in_turn_ = true;
  if (run_.now() >= deadline_) deadline_ = instant_never;
  for (auto& function : std::exchange(queue_, {})) {
    if (!has_stopped()) function();
  }
  if (!has_stopped()) hook_();
  if (!has_stopped()) observer_();
  is_in_turn_ = false;
  schedule();
}

}  // namespace muster::sim::whole_grid
