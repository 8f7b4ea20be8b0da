#include "muster/os/base/turn_chain.hpp"

#include <utility>

namespace muster::os {
namespace {

struct present_turn {
  const void* of{nullptr};
  const runnable* running{nullptr};
  bool is_brief{false};
  bool at_teller{false};
  runnable* next{nullptr};
};
thread_local present_turn present;

bool has_own_threads(const runnable& turn) noexcept {
  return turn.turns() == turn_kind::blocking || turn.turns() == turn_kind::own_thread;
}

}  // namespace

runnable* turn_chain::run(const void* pool, runnable& first, thread_kind where, int& length) noexcept {
  runnable* next = &first;
  do {
    present = {.of = pool, .running = next, .is_brief = next->is_brief(), .at_teller = where == thread_kind::teller};
    // The runnable may be destroyed during this call.
    next->run();
    next = present.next;
    ++length;
  } while (next != nullptr && length < length_max && (where == thread_kind::user_slot || next->suits_tellers()));
  present = {};
  return next;
}

bool turn_chain::is_running() noexcept { return present.of != nullptr; }

bool turn_chain::is_at_teller(const void* pool) noexcept { return present.of == pool && present.at_teller; }

bool turn_chain::try_set_successor(const void* pool, runnable& turn) noexcept {
  if (present.of != pool || !present.is_brief || present.next != nullptr || present.running == &turn) return false;
  if (present.at_teller ? !turn.suits_tellers() : has_own_threads(turn)) return false;
  present.next = &turn;
  return true;
}

runnable* turn_chain::take_successor(const void* pool) noexcept {
  return present.of == pool ? std::exchange(present.next, nullptr) : nullptr;
}

}  // namespace muster::os
