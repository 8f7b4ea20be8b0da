#include "muster/actor/kernel/mailbox.hpp"

#include <utility>

namespace muster::actor_kernel {

envelope* mailbox::oldest_first(envelope* newest) noexcept {
  envelope* oldest = nullptr;
  while (newest != nullptr) {
    envelope* older = std::exchange(newest->next, oldest);
    oldest = std::exchange(newest, older);
  }
  return oldest;
}

envelope* mailbox::take() noexcept {
  // Another thread may close the mailbox at any time (`life_driver::give_up` does, when a shutdown times out). Use
  // compare-and-swap, because a plain exchange could overwrite `closed_mark()`.
  envelope* top = top_.load(std::memory_order_acquire);
  do {
    if (top == nullptr || top == closed_mark()) return nullptr;
  } while (!top_.compare_exchange_weak(top, nullptr, std::memory_order_acq_rel, std::memory_order_acquire));
  return oldest_first(top);
}

mailbox::close_result mailbox::close() noexcept {
  envelope* top = top_.exchange(closed_mark(), std::memory_order_acq_rel);
  if (top == idle_mark()) return {.reader_was_idle = true};
  return {.waiting = top == closed_mark() ? nullptr : oldest_first(top)};
}

mailbox::~mailbox() {
  for (envelope* item = close().waiting; item != nullptr;) {
    delete std::exchange(item, item->next);
  }
}

}  // namespace muster::actor_kernel
