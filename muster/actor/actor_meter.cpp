#include "muster/actor/actor_meter.hpp"

#include "muster/actor/kernel_state.hpp"

namespace muster::actor_kernel {

void actor_meter::record_entry(envelope& item, const cell& owner) {
  // The clock of a test's executor may have ended with the system.
  if (owner.is_stopped()) return;
  if (item.queued_at == instant_never) {
    item.queued_at = item.request ? item.request->time.start : owner.shared_kernel()->instruments().clock();
  }
  work_figures* const figures = shared();
  if (figures == nullptr) return;
  item.is_counted = true;
  queued_count_.fetch_add(1, std::memory_order_relaxed);
  figures->queued.fetch_add(1, std::memory_order_relaxed);
}

void actor_meter::record_exit(envelope& item) noexcept {
  item.is_counted = false;
  queued_count_.fetch_sub(1, std::memory_order_relaxed);
  shared()->queued.fetch_sub(1, std::memory_order_relaxed);
}

}  // namespace muster::actor_kernel
