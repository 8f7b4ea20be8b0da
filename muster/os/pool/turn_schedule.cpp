#include "muster/os/pool/turn_schedule.hpp"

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
  const bool goes_to_front = &queue == &shared_.waiting && shared_.room() != 0 && free_threads() >= 2;
  goes_to_front ? queue.push_front(turn) : queue.push_back(turn);
}

turn_schedule::assignment turn_schedule::start() noexcept {
  // User code needs two free threads: one to run on, and one that stays free for system turns.
  const bool can_start_user_code = waiting_for_thread() != 0 && free_threads() >= 2;
  if (!system_.empty() && (!can_start_user_code || system_in_a_row_ < system_in_a_row_max)) {
    ++system_in_a_row_;
    ++running_;
    return {role::system, &system_.pop()};
  }
  system_in_a_row_ = 0;
  if (!can_start_user_code) return {};
  ++running_;
  // Start the turns of blocking actors first. They have a separate concurrency limit, so they do not displace other
  // user turns.
  if (blocking_ready() != 0) {
    ++blocking_.running;
    ++blocking_.started;
    return {role::blocking, &blocking_.waiting.pop()};
  }
  ++shared_.running;
  if (!shared_.waiting.empty()) return {role::worker, &shared_.waiting.pop()};
  search_ = search_state::running;
  return {role::worker, nullptr};
}

void turn_schedule::finish(role thread_role) noexcept {
  --running_;
  switch (thread_role) {
    case role::worker: --shared_.running; break;
    case role::detached: --detached_; break;
    case role::blocking: --blocking_.running; break;
    case role::none:
    case role::system: break;
  }
}

void turn_schedule::detach() noexcept {
  --shared_.running;
  ++detached_;
}

runnable* turn_schedule::take_for_worker() noexcept {
  gave_worker_system_turn_ = !system_.empty() && (shared_.waiting.empty() || !gave_worker_system_turn_);
  turn_queue& queue = gave_worker_system_turn_ ? system_ : shared_.waiting;
  return queue.empty() ? nullptr : &queue.pop();
}

}  // namespace muster::os
