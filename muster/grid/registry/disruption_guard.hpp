#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/grid/registry/rollout_keeper.hpp"
#include "muster/grid/rollout/disruption.hpp"

namespace muster::registry {

/// Knows which servers the operations of this replica are about to stop, and asks `rollout::find_outages` for them. It
/// belongs to the strand.
///
/// A node's reports come too late to decide on. If two drains arrive together, both nodes still report their instances
/// as available when the second drain is checked. So an operation reserves its servers in the task that checks it, and
/// releases them when the node has reported the effect.
class disruption_guard {
 public:
  using reservation = std::uint64_t;

  disruption_guard(const service& replica, const rollout_keeper& rollouts) : replica_{replica}, rollouts_{rollouts} {}

  /// The stops of the rollout that is `asking` do not count against it.
  [[nodiscard]] std::vector<rollout::outage> outages(const rollout::disruption& wanted,
                                                     const rollout_driver* asking = nullptr) const;

  /// For an operation that is not a rollout. The stops of a rollout follow from its state.
  [[nodiscard]] reservation reserve(rollout::disruption wanted, std::string drained_node = {});
  [[nodiscard]] bool is_draining(const std::string& node) const;
  void release(reservation held) { reserved_.erase(held); }

 private:
  struct operation {
    rollout::disruption stops;
    std::string drained_node;
  };

  const service& replica_;
  const rollout_keeper& rollouts_;
  std::map<reservation, operation> reserved_;
  reservation last_reservation_{0};
};

}  // namespace muster::registry
