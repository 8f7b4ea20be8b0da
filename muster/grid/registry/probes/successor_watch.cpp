#include "muster/grid/registry/probes/successor_watch.hpp"

namespace muster::probes {

successor_watch::successor_watch(registry::service& replica, arbiter::port& arbiter, duration interval)
    : replica_{replica}, arbiter_{arbiter}, interval_{interval} {
  look();
}

void successor_watch::look() {
  const auto state = replica_.current();
  if (!is_ping_pending_->exchange(true)) {
    replica_.with_replica([is_pending = is_ping_pending_](const auto&) { *is_pending = false; });
  } else if (state->role == replication::role::master || state->is_stuck) {
    arbiter_.read([&replica = replica_, state](const result<arbiter::record>& answer) {
      const auto record = replication::parse_grid_record(answer ? answer->value : "");
      if (record && record->term.number > state->term.number) replica.show_successor(state, record->holder.name);
    });
  }
  strand_.at(strand_.now() + interval_, [this] { look(); });
}

}  // namespace muster::probes
