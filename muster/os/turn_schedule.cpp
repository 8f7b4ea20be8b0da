#include "muster/os/turn_schedule.hpp"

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
  const bool goes_to_front = &queue != &shared_.waiting || (shared_.running < shared_.slots && free_threads() >= 2);
  goes_to_front ? queue.push_front(turn) : queue.push_back(turn);
}

runnable* turn_schedule::start_turn(slot& turn_slot) noexcept {
  // A user turn needs two free threads: one to run on, and one that stays free for system turns.
  const bool can_start_user_turn = waiting_with_slot() != 0 && free_threads() >= 2;
  if (!system_.empty() && (!can_start_user_turn || system_in_a_row_ < system_in_a_row_max)) {
    ++system_in_a_row_;
    ++running_;
    turn_slot = slot::system;
    return &system_.pop();
  }
  system_in_a_row_ = 0;
  if (!can_start_user_turn) return nullptr;
  // Start the turns of blocking actors first. They have a separate concurrency limit, so they do not displace other
  // user turns.
  const bool is_blocking = blocking_.waiting_with_slot() != 0;
  lane& chosen = is_blocking ? blocking_ : shared_;
  ++chosen.running;
  ++chosen.started;
  ++running_;
  turn_slot = is_blocking ? slot::blocking : slot::shared;
  return &chosen.waiting.pop();
}

void turn_schedule::finish_turn(slot turn_slot) noexcept {
  --running_;
  switch (turn_slot) {
    case slot::shared: --shared_.running; break;
    case slot::lent: --lent_slots_; break;
    case slot::blocking: --blocking_.running; break;
    case slot::none:
    case slot::system: break;
  }
}

void turn_schedule::lend() noexcept {
  --shared_.running;
  ++lent_slots_;
}

}  // namespace muster::os
