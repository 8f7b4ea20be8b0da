#include "muster/grid/registry/stall_watch.hpp"

#include "muster/grid/replication/protocol/grid_record.hpp"

namespace muster::grid::registry {

void stall_watch::look(instant now) {
  const auto state = replica_.current();
  if (!is_ping_pending_->exchange(true)) {
    pinged_at_ = now;
    return replica_.with_replica([is_pending = is_ping_pending_](const auto&) { *is_pending = false; });
  }
  if (!state->is_stalled && now - pinged_at_ >= node::protocol::disk_timeout) {
    return replica_.publisher().show_stall(state, /*successor=*/{});
  }
  if (arbiter_ == nullptr || (state->role != replication::role::master && !state->is_stuck())) return;
  arbiter_->read([&replica = replica_, state](const result<arbiter::record>& answer) {
    const auto record = replication::parse_grid_record(answer ? answer->value : "");
    if (record && record->term.number > state->term.number) replica.publisher().show_stall(state, record->holder.name);
  });
}

}  // namespace muster::grid::registry
