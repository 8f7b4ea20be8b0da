#include "muster/grid/replication/recovery/copy_parts.hpp"

namespace muster::replication {

bool copy_parts::is_idle() const {
  if (shared.current_step_owner != step_owner::none || shared.phase() == phase::storing_role ||
      shared.phase() == phase::copying) {
    return false;
  }
  if (shared.role() == role::slave) return follower && !follower->is_writing();
  return leader && shared.phase() != phase::read_only && leader->unanswered_count() == 0;
}

void copy_parts::leave_role(const std::string& reason) const {
  if (leader) {
    leader->step_down(refusal::not_master, reason);
    leader.reset();
  } else {
    shipper.close_all(refusal::not_ready, reason);
    follower->stop();
    follower->retire();
  }
  shared.trouble.clear();
  shared.transit(role_event::copy_while_running);
}

void copy_parts::adopt_replicas_of_copy(instant now) const {
  const auto& known = shared.journal.meta().known_replicas;
  while (!known.empty()) shared.journal.forget_replica(replica_info{known.back()}, now);
  for (const auto& replica : copier->replicas()) {
    if (replica.name != shared.options.name) shared.journal.remember_replica(replica, now);
  }
}

}  // namespace muster::replication
