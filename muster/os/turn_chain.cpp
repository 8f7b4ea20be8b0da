#include "muster/os/turn_chain.hpp"

#include <chrono>
#include <utility>

#include "muster/os/clock.hpp"

namespace muster::os {
namespace {

struct chain_state {
  const void* pool{nullptr};
  const runnable* running{nullptr};
  bool is_brief{false};
  bool is_on_sender{false};
  runnable* successor{nullptr};
};
thread_local chain_state current_chain;

constexpr duration send_pause_min{std::chrono::microseconds{15}};
thread_local instant last_send_time{};

bool needs_separate_thread(const runnable& turn) noexcept {
  const turn_kind kind = turn.turns();
  return kind == turn_kind::blocking || kind == turn_kind::own_thread;
}

}  // namespace

runnable* turn_chain::run(const void* pool, runnable& first, thread_kind kind, int& length) noexcept {
  const chain_state outer = current_chain;
  runnable* next = &first;
  do {
    current_chain = {
        .pool = pool, .running = next, .is_brief = next->is_brief(), .is_on_sender = kind == thread_kind::sender};
    // Do not dereference `next` after this call, which may destroy the runnable.
    next->run();
    next = current_chain.successor;
    // If a turn has rescheduled itself, it wants to yield to the queued turns. Setting `length` to the maximum ends
    // this loop.
    length = next == current_chain.running ? length_max : length + 1;
    // A thread that may not run user code continues only with system turns, for which `can_run_inline` is true.
  } while (next != nullptr && length < length_max && (kind == thread_kind::user_slot || next->can_run_inline()));
  current_chain = outer;
  return next;
}

bool turn_chain::record_send() noexcept {
  if (current_chain.is_brief) return false;
  const instant time = now();
  return std::exchange(last_send_time, time) <= time - send_pause_min;
}

void turn_chain::record_pause() noexcept { last_send_time = {}; }

bool turn_chain::is_on_sender_thread(const void* pool) noexcept {
  return current_chain.pool == pool && current_chain.is_on_sender;
}

bool turn_chain::try_set_successor(const void* pool, runnable& turn) noexcept {
  if (current_chain.pool != pool || current_chain.successor != nullptr) return false;
  // Let `turn` wait for this thread only if the current turn will end soon: it is declared short, or is rescheduling
  // itself.
  if (!current_chain.is_brief && current_chain.running != &turn) return false;
  if (current_chain.is_on_sender ? !turn.can_run_inline() : needs_separate_thread(turn)) return false;
  current_chain.successor = &turn;
  return true;
}

runnable* turn_chain::take_successor(const void* pool) noexcept {
  return current_chain.pool == pool ? std::exchange(current_chain.successor, nullptr) : nullptr;
}

}  // namespace muster::os
