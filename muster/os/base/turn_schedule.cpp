#include "muster/os/base/turn_schedule.hpp"

namespace muster::os {
namespace {

/// The maximum number of consecutive system turns while a user turn is ready. This keeps system actors from starving
/// user actors.
constexpr int system_in_a_row_max = 8;

}  // namespace

turn_queue& turn_schedule::queue_of(const runnable& turn) noexcept {
  switch (turn.turns()) {
    case turn_kind::system: return system_;
    case turn_kind::blocking: return blocking_.waiting;
    case turn_kind::brief:
    case turn_kind::plain:
    case turn_kind::own_thread: break;
  }
  return shared_.waiting;
}

void turn_schedule::push_next(runnable& turn) noexcept {
  turn_queue& queue = queue_of(turn);
  const bool has_slot = &queue != &shared_.waiting || (shared_.running < shared_.slots && free_threads() >= 2);
  has_slot ? queue.push_front(turn) : queue.push_back(turn);
}

runnable* turn_schedule::begin(slot& at) noexcept {
  const bool users_may = with_a_slot() != 0 && free_threads() >= 2;
  if (!system_.empty() && (!users_may || system_in_a_row_ < system_in_a_row_max)) {
    ++system_in_a_row_;
    ++running_;
    at = slot::system;
    return &system_.pop();
  }
  system_in_a_row_ = 0;
  if (!users_may) return nullptr;
  // Turns of blocking actors go first. They have a limit of their own, so they take no slot from other user turns.
  const bool is_blocking = blocking_.with_a_slot() != 0;
  lane& from = is_blocking ? blocking_ : shared_;
  ++from.running;
  ++running_;
  at = is_blocking ? slot::blocking : slot::shared;
  return &from.waiting.pop();
}

void turn_schedule::end(slot at) noexcept {
  --running_;
  switch (at) {
    case slot::shared: --shared_.running; break;
    case slot::lent: --lent_; break;
    case slot::blocking: --blocking_.running; break;
    case slot::none:
    case slot::system: break;
  }
}

void turn_schedule::lend() noexcept {
  --shared_.running;
  ++lent_;
}

}  // namespace muster::os
