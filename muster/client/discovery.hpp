#pragma once

#include "muster/client/agent.hpp"
#include "muster/discovery/discovery.hpp"

namespace muster::discovery {

/// Returns a handle that offers and follows services through `agent`, so no replica need be in the cluster, and the
/// system need not be a node. An offer has the defaults of `client::agent::offer`. A second call returns the first
/// one's handle. Throws `refused` if the system is stopping.
handle start(actor_system& system, const client::agent& agent);

}  // namespace muster::discovery
