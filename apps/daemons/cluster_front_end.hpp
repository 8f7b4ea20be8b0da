#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include "muster/config/property_map.hpp"
#include "muster/grid/services/cluster_bridge.hpp"

namespace muster::apps {

/// A replica's membership in a cluster of actors. It leaves the cluster when it is destroyed.
class cluster_front_end {
 public:
  /// Joins the cluster that the `cluster.*` properties configure. Returns null if there are none.
  [[nodiscard]] static result<std::unique_ptr<cluster_front_end>> join(const config::property_map& properties,
                                                                       const std::string& replica_name, event_log& log);

  explicit cluster_front_end(const actor_system_options& options) : system_{"muster", options} {}

  [[nodiscard]] grid::services::cluster_bridge::view_sink start_cluster_bridge(
      grid::services::cluster_bridge::state_sink publish, grid::services::cluster_bridge::wake_sink wake) {
    return grid::services::cluster_bridge::start(system_, node_, *keys_, std::move(publish), std::move(wake));
  }

 private:
  actor_system system_;
  std::shared_ptr<cluster::node> node_;
  std::optional<receptionist::handle> keys_;
};

}  // namespace muster::apps
