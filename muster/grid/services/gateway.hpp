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
namespace muster::gateway {

/// Receives each new state of the cluster. The gateway actor calls it, so it must not block.
using state_sink = std::function<void(std::shared_ptr<const services::cluster_state>)>;
/// Receives requests to start an on-demand service. The gateway actor calls it, so it must not block.
using wake_sink = std::function<void(services::wake_request)>;
/// Passes a new service view to the gateway, from any thread. Programs can find the gateway only after it has received
/// the first view.
using view_sink = std::function<void(services::view)>;

[[nodiscard]] view_sink start(actor_system& system, std::shared_ptr<cluster::node> node, receptionist::handle keys,
                              state_sink publish, wake_sink wake);

}  // namespace muster::gateway
