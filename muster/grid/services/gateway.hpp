#pragma once

#include <functional>
#include <memory>
#include "muster/actor/actor_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/grid/services/cluster_state.hpp"
#include "muster/grid/services/wake.hpp"
#include "muster/receptionist/receptionist.hpp"

/// A replica's actor in a cluster. It collects the members, the keys and the programs' offers, and sends listings.
namespace muster::gateway {

/// Called in the gateway's turns, and must not block.
using state_sink = std::function<void(std::shared_ptr<const services::cluster_state>)>;
/// Called in the gateway's turns, and must not block.
using wake_sink = std::function<void(services::wake_request)>;
/// Takes each new view, from any thread. Programs find the gateway only after the first.
using view_sink = std::function<void(services::view)>;

[[nodiscard]] view_sink start(actor_system& system, std::shared_ptr<cluster::node> node, receptionist::handle keys,
                              state_sink publish, wake_sink wake);

}  // namespace muster::gateway
