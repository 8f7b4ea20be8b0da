#pragma once

#include <cstddef>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/replication/replica.hpp"

namespace muster::grid::registry {

/// Keeps the metrics of replication and of the catalog up to date. Use it only on the replica's strand.
class replica_metrics {
 public:
  /// The inputs of the metrics that the caller must supply, because the replication core does not have them.
  struct activity {
    bool is_serving{false};
    std::size_t changes_waiting{0};
  };

  explicit replica_metrics(daemon::metrics::registry_metrics& metrics) : metrics_{metrics} {}

  /// Counts the answer to a caller who has proposed a change.
  void count_answer(const result<lineage::serial>& outcome, duration latency);
  void count_commit(std::size_t changes, duration latency);
  /// Counts a file in which this replica has saved changes that no other replica had.
  void count_saved_diverged_tail();
  void count_event(const replication::event& core_event);

  void measure_catalog(const catalog::state& state);
  /// Updates the replica's metrics. The metrics of the replication log and of the slaves are rate-limited: they are
  /// updated only after an interval, or after a call of `count_event`.
  void measure_replica(const replication::replica& replica, activity current, instant now);

 private:
  daemon::metrics::registry_metrics& metrics_;
  instant measured_at_{};
};

}  // namespace muster::grid::registry
