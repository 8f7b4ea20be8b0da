#include "muster/grid/registry/deploy/disruption_guard.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/registry/deploy/protected_services.hpp"
#include "muster/grid/registry/deploy/rollout_coordinator.hpp"

namespace muster::grid::registry {

std::vector<rollout::outage> disruption_guard::outages(const rollout::disruption& wanted,
                                                       const rollout_driver* asking) const {
  rollout::pending_stops pending;
  const auto add = [&](const rollout::disruption& other) {
    for (const auto& server : other.servers) pending[server] = other.what;
  };
  for (const auto& other : rollouts_.disruptions_except(asking)) add(other);
  for (const auto& entry : reserved_) add(entry.second.stops);
  return rollout::find_outages(protected_services_of(*replica_.current(), wanted.servers), wanted, pending);
}

disruption_guard::reservation disruption_guard::reserve(rollout::disruption wanted, std::string drained_node) {
  reserved_.emplace(++last_reservation_, operation{std::move(wanted), std::move(drained_node)});
  return last_reservation_;
}

bool disruption_guard::is_draining(const std::string& node) const {
  return !node.empty() &&
         std::ranges::any_of(reserved_, [&](const auto& one) { return one.second.drained_node == node; });
}

}  // namespace muster::grid::registry
