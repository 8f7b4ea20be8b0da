#pragma once

#include <map>
#include <string>
#include <utility>

#include "muster/grid/deployment/observation/feed.hpp"
#include "sim/nodes/run_state.hpp"

namespace muster::sim::nodes {

/// Simulates a slow observer of the nodes that one replica knows. It subscribes to a real
/// `grid::deployment::observation::feed` with a short queue, rebuilds the state of the nodes from the notifications,
/// and checks that no notification is missing or repeated. When the queue overflows, the observer subscribes again.
class observer {
 public:
  explicit observer(run_state& run)
      : run_{run}, subscription_{feed_.subscribe(grid::deployment::observation::topic::nodes)} {}

  void handle_grid_state(const grid::deployment::grid_state& nodes);

 private:
  /// The observed value of each node, server and adapter. The keys are {node, ""}, {node, server id} and
  /// {node, "@" + adapter id}. A server in its default state and an adapter without a proxy have no entry.
  using facts = std::map<std::pair<std::string, std::string>, std::string>;

  [[nodiscard]] static facts facts_of(const grid::deployment::grid_state& nodes);
  void deliver_notifications();
  void receive(const grid::deployment::observation::notification& notification);
  void update_fact(const facts::key_type& key, const std::string& value);

  run_state& run_;
  grid::deployment::observation::feed feed_{/*queue_max=*/8};
  grid::deployment::observation::subscription_id subscription_;
  grid::deployment::grid_state current_state_;
  facts observed_facts_;
  bool is_delivery_pending_{false};
};

}  // namespace muster::sim::nodes
