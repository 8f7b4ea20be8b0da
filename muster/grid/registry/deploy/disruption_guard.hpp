#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/grid/rollout/disruption.hpp"

namespace muster::grid::registry {

class rollout_driver;
class rollout_coordinator;

/// Keeps concurrent drains, restarts and rollouts from stopping the last instance of a service. It tracks the servers
/// that they are about to stop, and passes those to `rollout::find_outages`. Use it only on the strand.
///
/// The nodes' reports arrive too late for this check. If two drains arrive together, both nodes still report their
/// instances as available when the second drain is checked. So an operation reserves its servers in the same task that
/// checks it, and releases them when the node has reported the effect.
class disruption_guard {
 public:
  using reservation = std::uint64_t;

  disruption_guard(const replica_runtime& replica, const rollout_coordinator& rollouts)
      : replica_{replica}, rollouts_{rollouts} {}

  /// Returns the service outages that stopping the servers in `wanted` would cause. A rollout passes itself as
  /// `asking`, so that its own pending stops are not counted.
  [[nodiscard]] std::vector<rollout::outage> outages(const rollout::disruption& wanted,
                                                     const rollout_driver* asking = nullptr) const;

  /// Marks the servers in `wanted` as about to stop, so that `outages` takes them into account. A rollout need not call
  /// this, because `outages` reads its pending stops from its state.
  [[nodiscard]] reservation reserve(rollout::disruption wanted, std::string drained_node = {});
  [[nodiscard]] bool is_draining(const std::string& node) const;
  void release(reservation held) { reserved_.erase(held); }

 private:
  struct operation {
    rollout::disruption stops;
    std::string drained_node;
  };

  const replica_runtime& replica_;
  const rollout_coordinator& rollouts_;
  std::map<reservation, operation> reserved_;
  reservation last_reservation_{0};
};

}  // namespace muster::grid::registry
