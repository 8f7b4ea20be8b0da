#pragma once

#include "muster/client/agent.hpp"
#include "muster/discovery/discovery.hpp"

namespace muster::discovery {

/// Returns a handle that offers and follows services through `agent`. The cluster needs no replica for that, and
/// `system` need not be in a cluster. An offer has the defaults of `client::agent::offer`. A second call returns the
/// same handle. Throws `refused` if the system is stopping.
handle start(actor_system& system, const client::agent& agent);

}  // namespace muster::discovery
