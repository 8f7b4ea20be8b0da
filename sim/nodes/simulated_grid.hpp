#pragma once

#include <deque>

#include "sim/nodes/node.hpp"

namespace muster::sim::nodes {

/// All registry replicas and grid nodes of one simulation run.
struct simulated_grid {
  explicit simulated_grid(run_state& state) : run{state} {
    for (std::size_t i = 0; i < run.settings.replicas; ++i) replicas.emplace_back(run, catalog_history, i).start();
    for (std::size_t i = 0; i < run.settings.nodes; ++i) {
      nodes.emplace_back(run, catalog_history, replicas, net, i).start();
    }
  }

  [[nodiscard]] scheduler& clock() noexcept { return run.clock; }
  /// Runs the next event. Returns false once a check has failed, or if no event is left.
  [[nodiscard]] bool step() { return run.violation.empty() && run.clock.run_one(); }

  run_state& run;
  history catalog_history{run};
  network net{run};
  replica_list replicas;
  std::deque<node> nodes;
};

}  // namespace muster::sim::nodes
