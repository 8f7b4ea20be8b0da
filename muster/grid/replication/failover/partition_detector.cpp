#include "muster/grid/replication/failover/partition_detector.hpp"

#include <algorithm>

namespace muster::grid::replication {

void partition_detector::handle_read(const std::optional<grid_record>& record, instant called_at, instant last_contact,
                                     instant now) {
  if (!record || !previous_ || record->term != previous_->term) {
    term_seen_at_ = now;
  } else if (record->renewal != previous_->renewal) {
    // The master was alive after the previous read of the arbiter's record began, because it has renewed the record
    // since. That proves a partition only if the master's heartbeat was already overdue at that time.
    const instant overdue_at = std::max(last_contact, term_seen_at_) + 2 * options_.heartbeat_interval;
    if (previous_called_at_ >= overdue_at) seen_at_ = now;
  }
  previous_ = record;
  previous_called_at_ = called_at;
}

}  // namespace muster::grid::replication
