#include "muster/os/pool/next_slot.hpp"

#include <chrono>
#include <utility>

#include "muster/os/clock.hpp"

namespace muster::os {
namespace {

struct running_turn {
  const void* pool{nullptr};
  const runnable* turn{nullptr};
  bool is_brief{false};
  bool is_on_sender{false};
  runnable* next{nullptr};
};
thread_local running_turn running;

constexpr duration send_pause_min{std::chrono::microseconds{15}};
thread_local instant last_send_time{};

bool needs_separate_thread(const runnable& turn) noexcept {
  const turn_kind kind = turn.turns();
  return kind == turn_kind::blocking || kind == turn_kind::own_thread;
}

}  // namespace

runnable* next_slot::run(const void* pool, runnable& first, thread_kind kind) noexcept {
  const running_turn outer = running;
  runnable* next = &first;
  for (int count = 0; count < turns_max; ++count) {
    running = {.pool = pool, .turn = next, .is_brief = next->is_brief(), .is_on_sender = kind == thread_kind::sender};
    // Do not dereference `next` after this call, which may destroy the runnable.
    next->run();
    next = running.next;
    // A turn that has scheduled itself wants to yield to the queued turns.
    if (next == nullptr || next == running.turn || (kind != thread_kind::user && !next->can_run_inline())) break;
  }
  running = outer;
  return next;
}

bool next_slot::try_put(const void* pool, runnable& turn) noexcept {
  if (running.pool != pool || running.next != nullptr) return false;
  if (!running.is_brief && running.turn != &turn) return false;
  if (running.is_on_sender ? !turn.can_run_inline() : needs_separate_thread(turn)) return false;
  running.next = &turn;
  return true;
}

runnable* next_slot::take(const void* pool) noexcept {
  return running.pool == pool ? std::exchange(running.next, nullptr) : nullptr;
}

bool next_slot::record_send() noexcept {
  if (running.is_brief) return false;
  const instant time = now();
  return std::exchange(last_send_time, time) <= time - send_pause_min;
}

void next_slot::record_pause() noexcept { last_send_time = {}; }

bool next_slot::is_on_sender_thread(const void* pool) noexcept { return running.pool == pool && running.is_on_sender; }

bool next_slot::is_in_turn(const void* pool) noexcept { return running.pool == pool; }

}  // namespace muster::os
