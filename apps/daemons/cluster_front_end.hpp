#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include "muster/config/property_map.hpp"
#include "muster/grid/services/gateway.hpp"

namespace muster::apps {

/// A replica's membership in a cluster of actors. It leaves the cluster when it is destroyed.
class cluster_front_end {
 public:
  /// Joins the cluster that the `cluster.*` properties configure. Returns null if there are none.
  [[nodiscard]] static result<std::unique_ptr<cluster_front_end>> join(const config::property_map& properties,
                                                                       const std::string& replica_name, event_log& log);

  explicit cluster_front_end(const actor_system_options& options) : system_{"muster", options} {}

  [[nodiscard]] gateway::view_sink start_gateway(gateway::state_sink publish, gateway::wake_sink wake) {
    return gateway::start(system_, node_, *keys_, std::move(publish), std::move(wake));
  }

 private:
  actor_system system_;
  std::shared_ptr<cluster::node> node_;
  std::optional<receptionist::handle> keys_;
};

}  // namespace muster::apps
