#pragma once

#include <deque>

#include "sim/nodes/node.hpp"

namespace muster::sim::nodes {

/// All registry replicas and grid nodes of one simulation run.
struct grid {
  explicit grid(run_state& run) : context{run} {
    for (std::size_t i = 0; i < context.settings.replicas; ++i) replicas.emplace_back(context, committed, i).start();
    for (std::size_t i = 0; i < context.settings.nodes; ++i)
      nodes.emplace_back(context, committed, replicas, net, i).start();
  }

  [[nodiscard]] scheduler& clock() noexcept { return context.clock; }
  /// Runs the next event. Returns false once a check has failed.
  [[nodiscard]] bool step() { return context.violation.empty() && context.clock.run_one(); }

  run_state& context;
  history committed{context};
  network net{context};
  replica_list replicas;
  std::deque<node> nodes;
};

}  // namespace muster::sim::nodes
