#include "muster/grid/locator/activity.hpp"

#include <limits>

namespace muster::grid::locator {

startability activity::startability_of(const catalog::descriptor::adapter_entry& adapter) const noexcept {
  const auto* node = nodes.find(adapter.node);
  if (node == nullptr) return startability::none;
  if (node->presence == node_presence::awaited) return startability::awaited;
  const auto* server = servers.find(adapter.server);
  if (server == nullptr) return startability::last_resort;
  return node->presence == node_presence::silent && server->startability != startability::none
             ? startability::last_resort
             : server->startability;
}

float activity::load_of(const catalog::descriptor::adapter_entry& adapter, std::size_t sample) const noexcept {
  const auto* node = nodes.find(adapter.node);
  const auto* server = servers.find(adapter.server);
  if (node == nullptr || server == nullptr || node->presence != node_presence::responsive) {
    return std::numeric_limits<float>::infinity();
  }
  return node->load[sample] < 0 ? assumed_load : node->load[sample] * server->load_factor;
}

}  // namespace muster::grid::locator
