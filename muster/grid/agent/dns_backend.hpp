#pragma once

#include "muster/grid/agent/agent_driver.hpp"
#include "muster/grid/front_end/dns/server/dns_front_end.hpp"

namespace muster::grid::agent {

/// Connects a `dns_front_end` to an agent. If the agent has not subscribed to a service yet, a query waits for its
/// instances.
[[nodiscard]] front_end::dns::dns_front_end::ports dns_backend_of(agent_driver& agent);

}  // namespace muster::grid::agent
