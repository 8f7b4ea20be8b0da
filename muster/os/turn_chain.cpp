#include "muster/os/turn_chain.hpp"

#include <utility>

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

bool needs_separate_thread(const runnable& turn) noexcept {
  const turn_kind kind = turn.turns();
  return kind == turn_kind::blocking || kind == turn_kind::own_thread;
}

}  // namespace

runnable* turn_chain::run(const void* pool, runnable& first, thread_kind kind, int& length) noexcept {
  runnable* next = &first;
  do {
    current_chain = {
        .pool = pool, .running = next, .is_brief = next->is_brief(), .is_on_sender = kind == thread_kind::sender};
    // The runnable may be destroyed during this call.
    next->run();
    next = current_chain.successor;
    ++length;
    // `suits_tellers` is true only for system turns, which may run on any kind of thread.
  } while (next != nullptr && length < length_max && (kind == thread_kind::user_slot || next->suits_tellers()));
  current_chain = {};
  return next;
}

bool turn_chain::is_running() noexcept { return current_chain.pool != nullptr; }

bool turn_chain::is_on_sender_thread(const void* pool) noexcept {
  return current_chain.pool == pool && current_chain.is_on_sender;
}

bool turn_chain::try_set_successor(const void* pool, runnable& turn) noexcept {
  if (current_chain.pool != pool || !current_chain.is_brief || current_chain.successor != nullptr ||
      current_chain.running == &turn)
    return false;
  if (current_chain.is_on_sender ? !turn.suits_tellers() : needs_separate_thread(turn)) return false;
  current_chain.successor = &turn;
  return true;
}

runnable* turn_chain::take_successor(const void* pool) noexcept {
  return current_chain.pool == pool ? std::exchange(current_chain.successor, nullptr) : nullptr;
}

}  // namespace muster::os
