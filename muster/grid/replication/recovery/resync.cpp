#include "muster/grid/replication/recovery/resync.hpp"

#include <algorithm>

#include "muster/grid/replication/checks/copy_checks.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

bool is_call_of_former_grid(const shared_state& own, const describe& received) {
  const auto& options = own.options;
  if (!options.keeps_role || options.has_arbiter || options.force || options.read_only) return false;
  const auto& other = received.from.history;
  return own.history().has_database() && other.has_database() && other.database != own.history().database &&
         other.database != own.memory.abandoned_database &&
         std::ranges::count(received.remembered, options.name) != 0 && is_newly_bootstrapped(own.history()) &&
         !own.machine.has_user_data() && !has_been_replicated(own.journal.meta());
}

bool is_call_for_other_replica(const shared_state& own, const describe& received) {
  return std::ranges::count(received.remembered, own.options.name) == 0;
}

bool can_restore_from(const shared_state& own, const self_description& other) {
  // With an arbiter, a master does not restore its corrupt database from a slave, because an in-sync slave takes over
  // instead.
  return !own.options.has_arbiter && other.role == role::slave && other.phase == phase::searching &&
         restores_lost_master(own.journal.meta(), other.history);
}

}  // namespace muster::grid::replication
