#include "muster/grid/registry/admin/take_backup.hpp"

#include <utility>

namespace muster::grid::registry {

void take_backup(replica_runtime& replica, bool may_be_stale, const std::function<void(result<backup>)>& done) {
  replica.with_replica([&replica, may_be_stale, done](const replication::replica& core) {
    if (!core.history().has_database()) return done(fail(errc::unavailable, "this replica has no data yet"));
    backup taken{core.meta(), replica.current()->view.state, replica.trust().revoked()};
    if (may_be_stale) return done(std::move(taken));
    taken.meta.history.acknowledged = taken.meta.history.last;
    replica.barrier([taken, done](const result<lineage::serial>& confirmed) {
      confirmed ? done(taken) : done(fail(confirmed.error()));
    });
  });
}

}  // namespace muster::grid::registry
