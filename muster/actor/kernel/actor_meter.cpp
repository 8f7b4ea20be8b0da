#include "muster/actor/kernel/actor_meter.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {

void actor_meter::record_entry(envelope& item, const cell& owner) const {
  // Record nothing after shutdown, because a test may already have destroyed the executor that provides the clock.
  if (owner.kernel().has_stopped()) return;
  if (item.queued_at == instant_never) {
    item.queued_at = item.request ? item.request->time.start : owner.shared_kernel()->instruments().clock();
  }
  work_metrics* const metrics = shared();
  if (metrics == nullptr) return;
  item.is_counted = true;
  metrics->handle_entered();
}

void actor_meter::record_exit(envelope& item, cell& owner) const noexcept {
  item.is_counted = false;
  owner.totals().handle_left();
  shared()->handle_left();
}

}  // namespace muster::actor_kernel
