#pragma once

#include <deque>

#include "sim/nodes/node.hpp"

namespace muster::sim::nodes {

/// All registry replicas and grid nodes of one simulation run.
struct grid {
  explicit grid(site& in_place) : place{in_place} {
    for (std::size_t i = 0; i < place.settings.replicas; ++i) replicas.emplace_back(place, committed, i).start();
    for (std::size_t i = 0; i < place.settings.nodes; ++i)
      nodes.emplace_back(place, committed, replicas, wires, i).start();
  }

  [[nodiscard]] scheduler& clock() noexcept { return place.clock; }
  /// Runs the next event. Returns false once a check has failed.
  [[nodiscard]] bool step() { return place.violation.empty() && place.clock.run_one(); }

  site& place;
  history committed{place};
  network wires{place};
  replica_list replicas;
  std::deque<node> nodes;
};

}  // namespace muster::sim::nodes
