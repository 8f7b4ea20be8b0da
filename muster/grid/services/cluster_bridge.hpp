#pragma once

#include <functional>
#include <memory>
#include "muster/actor/actor_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/grid/services/cluster_state.hpp"
#include "muster/grid/services/wake.hpp"
#include "muster/receptionist/receptionist.hpp"

/// The actor that connects a replica to an actor cluster. It collects the cluster's members, the receptionist's keys
/// and the instances that programs offer. It sends the programs the instances of the services that they subscribe to.
namespace muster::grid::services::cluster_bridge {

/// Receives each new state of the cluster. The bridge actor calls it, so it must not block.
using state_sink = std::function<void(std::shared_ptr<const cluster_state>)>;
/// Receives requests to start an on-demand service. The bridge actor calls it, so it must not block.
using wake_sink = std::function<void(wake_request)>;
/// Passes a new service view to the bridge, from any thread. Programs can find the bridge only after it has received
/// the first view.
using view_sink = std::function<void(view)>;

[[nodiscard]] view_sink start(actor_system& system, std::shared_ptr<cluster::node> node, receptionist::handle keys,
                              state_sink publish, wake_sink wake);

}  // namespace muster::grid::services::cluster_bridge
